// SPDX-License-Identifier: Apache-2.0
import { useLayoutEffect, useRef, useState, type MouseEvent, type ReactNode } from 'react';

interface Props {
  title: string;
  onClose: () => void;
  wide?: boolean;
  /** It holds a text that somebody wrote, which would be lost: it takes Esc twice. */
  isUnsaved?: boolean;
  children: ReactNode;
}

/** Shown as long as it is rendered; Esc closes it, and so does a click beside it where nothing was typed. */
export function Dialog({ title, onClose, wide, isUnsaved = false, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const isTouched = useRef(false);
  const [isWarned, setWarned] = useState(false);
  // Before the browser paints, and before the dialog goes: so the focus returns to where it was.
  useLayoutEffect(() => {
    const shown = dialog.current;
    if (shown && !shown.open) shown.showModal();
    shown?.querySelector<HTMLElement>('.content :is(input, select, textarea, .button.main)')?.focus();
    return () => shown?.close();
  }, []);
  const leave = () => {
    if (isUnsaved && !isWarned) setWarned(true);
    else onClose();
  };
  const isBeside = ({ clientX: x, clientY: y, currentTarget }: MouseEvent) => {
    const { left, right, top, bottom } = currentTarget.getBoundingClientRect();
    return x < left || x > right || y < top || y > bottom;
  };
  return (
    <dialog
      ref={dialog} className={`dialog ${wide ? 'wide' : ''}`} aria-label={title}
      onCancel={(event) => {
        event.preventDefault();
        leave();
      }}
      onInput={() => {
        isTouched.current = true;
        setWarned(false);
      }}
      onMouseDown={(event) => event.target === event.currentTarget && isBeside(event) && !isTouched.current && !isUnsaved && onClose()}
    >
      <header>
        <h2>{title}</h2>
        {isWarned && isUnsaved && <span className="warn small" role="alert">You have unsaved changes. Close again to discard them.</span>}
        <button type="button" className="button plain small" onClick={leave} aria-label="Close">Esc</button>
      </header>
      <div className="content">{children}</div>
    </dialog>
  );
}
