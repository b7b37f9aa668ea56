// SPDX-License-Identifier: Apache-2.0
/** Toast notifications. Call `toast('Deleted.')` from anywhere; the layout renders `<Toasts />`. */
import { useSyncExternalStore } from 'react';

interface Message { id: number; text: string; failed: boolean }

let messages: readonly Message[] = [];
let lastId = 0;
const listeners = new Set<() => void>();

function replace(next: readonly Message[]): void {
  messages = next;
  listeners.forEach((listener) => listener());
}

const remove = (id: number) => replace(messages.filter((message) => message.id !== id));

/** Success messages disappear after five seconds, and failures stay until they are dismissed. */
export function toast(text: string, kind: 'done' | 'failed' = 'done'): void {
  const id = ++lastId;
  replace([...messages, { id, text, failed: kind === 'failed' }].slice(-4));
  if (kind === 'done') setTimeout(() => remove(id), 5000);
}

const subscribe = (listener: () => void) => {
  listeners.add(listener);
  return () => listeners.delete(listener);
};

export function Toasts() {
  const visible = useSyncExternalStore(subscribe, () => messages);
  return (
    <div className="toasts" role="status" aria-live="polite">
      {visible.map((message) => (
        <div key={message.id} className={`toast ${message.failed ? 'failed' : ''}`}>
          <span>{message.text}</span>
          <button type="button" className="button plain small" onClick={() => remove(message.id)} aria-label="Dismiss notification">×</button>
        </div>
      ))}
    </div>
  );
}
