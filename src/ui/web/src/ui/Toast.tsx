// SPDX-License-Identifier: Apache-2.0
/** `toast('Deleted.')` from anywhere; `<Toasts />` is in the frame. */
import { useSyncExternalStore } from 'react';

interface Message { number: number; text: string; failed: boolean }

let messages: readonly Message[] = [];
let last = 0;
const watchers = new Set<() => void>();

function replace(next: readonly Message[]): void {
  messages = next;
  watchers.forEach((tell) => tell());
}

const remove = (number: number) => replace(messages.filter((message) => message.number !== number));

/** Failures stay until they are closed. */
export function toast(text: string, kind: 'done' | 'failed' = 'done'): void {
  const number = ++last;
  replace([...messages, { number, text, failed: kind === 'failed' }].slice(-4));
  if (kind === 'done') setTimeout(() => remove(number), 5000);
}

const watch = (tell: () => void) => {
  watchers.add(tell);
  return () => watchers.delete(tell);
};

export function Toasts() {
  const shown = useSyncExternalStore(watch, () => messages);
  return (
    <div className="toasts" role="status" aria-live="polite">
      {shown.map((message) => (
        <div key={message.number} className={`toast ${message.failed ? 'failed' : ''}`}>
          <span>{message.text}</span>
          <button type="button" className="button plain small" onClick={() => remove(message.number)} aria-label="Dismiss notification">×</button>
        </div>
      ))}
    </div>
  );
}
