// SPDX-License-Identifier: Apache-2.0
/** A button that opens a popover menu of actions. */
import { useId, useRef, type KeyboardEvent } from 'react';

export interface MenuItem { title: string; run: () => void; isDanger?: boolean; disabled?: boolean; disabledReason?: string }

export function Menu({ label, items, title = '⋯' }: { label: string; items: readonly MenuItem[]; title?: string }) {
  const id = useId();
  const list = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);
  const positionMenu = () => {
    if (!list.current || !button.current) return;
    const { right, bottom, top } = button.current.getBoundingClientRect();
    const { offsetWidth, offsetHeight } = list.current;
    const fitsBelow = bottom + offsetHeight + 8 < window.innerHeight;
    list.current.style.left = `${Math.max(8, right - offsetWidth)}px`;
    list.current.style.top = `${fitsBelow ? bottom + 4 : Math.max(8, top - offsetHeight - 4)}px`;
    list.current.querySelector<HTMLButtonElement>('button:not(:disabled)')?.focus();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step === undefined) return;
    const buttons = [...(list.current?.querySelectorAll<HTMLButtonElement>('button:not(:disabled)') ?? [])];
    const focused = buttons.indexOf(document.activeElement as HTMLButtonElement);
    buttons[(focused + step + buttons.length) % buttons.length]?.focus();
    event.preventDefault();
  };
  return (
    <>
      <button ref={button} type="button" className="button plain small" aria-label={label} aria-haspopup="menu" popoverTarget={id}>{title}</button>
      <div ref={list} id={id} popover="auto" role="menu" aria-label={label} className="menu" onToggle={(event) => event.newState === 'open' && positionMenu()} onKeyDown={onKeyDown}>
        {items.map((item) => (
          <button
            key={item.title} type="button" role="menuitem" disabled={item.disabled} title={item.disabled ? item.disabledReason : undefined} className={item.isDanger ? 'bad' : ''}
            onClick={() => { list.current?.hidePopover(); item.run(); }}
          >
            {item.title}
          </button>
        ))}
      </div>
    </>
  );
}
