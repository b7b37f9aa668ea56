// SPDX-License-Identifier: Apache-2.0
import { useLayoutEffect, useRef, useState, type MouseEvent, type ReactNode } from 'react';

interface Props {
  title: string;
  onClose: () => void;
  wide?: boolean;
  /** True if closing would discard the user's edits. The user must then close the dialog twice. */
  isUnsaved?: boolean;
  children: ReactNode;
}

/** A modal dialog that is open while it is mounted. Esc closes it, and so does a click outside unless the user has typed something. */
export function Dialog({ title, onClose, wide, isUnsaved = false, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const isEdited = useRef(false);
  const [isWarned, setWarned] = useState(false);
  // A layout effect opens the dialog before the first paint and closes it before it is removed, which lets the browser restore the focus.
  useLayoutEffect(() => {
    const element = dialog.current;
    if (element && !element.open) element.showModal();
    element?.querySelector<HTMLElement>('.content :is(input, select, textarea, .button.main)')?.focus();
    return () => element?.close();
  }, []);
  const requestClose = () => {
    if (isUnsaved && !isWarned) setWarned(true);
    else onClose();
  };
  const isOutside = ({ clientX: x, clientY: y, currentTarget }: MouseEvent) => {
    const { left, right, top, bottom } = currentTarget.getBoundingClientRect();
    return x < left || x > right || y < top || y > bottom;
  };
  return (
    <dialog
      ref={dialog} className={`dialog ${wide ? 'wide' : ''}`} aria-label={title}
      onCancel={(event) => {
        event.preventDefault();
        requestClose();
      }}
      onInput={() => {
        isEdited.current = true;
        setWarned(false);
      }}
      onMouseDown={(event) => event.target === event.currentTarget && isOutside(event) && !isEdited.current && !isUnsaved && onClose()}
    >
      <header>
        <h2>{title}</h2>
        {isWarned && isUnsaved && <span className="warn small" role="alert">You have unsaved changes. Close again to discard them.</span>}
        <button type="button" className="button plain small" onClick={requestClose} aria-label="Close">Esc</button>
      </header>
      <div className="content">{children}</div>
    </dialog>
  );
}
