// SPDX-License-Identifier: Apache-2.0
/** Each level has its own shape as well as a colour, for colour-blind users: ok is a dot, notice a diamond, warn a triangle, bad a square and off a ring. */
export type StatusLevel = 'ok' | 'notice' | 'warn' | 'bad' | 'off';

export function StatusIcon({ level }: { level: StatusLevel }) {
  const colour = { ok: 'var(--accent)', notice: 'var(--text-soft)', warn: 'var(--warn)', bad: 'var(--bad)', off: 'var(--text-soft)' }[level];
  return (
    <svg className="status-icon" viewBox="0 0 12 12" aria-hidden>
      {level === 'ok' && <circle cx="6" cy="6" r="4" fill={colour} />}
      {level === 'notice' && <path d="M6 1 11 6 6 11 1 6Z" fill={colour} />}
      {level === 'warn' && <path d="M6 1 11.5 11H.5Z" fill={colour} />}
      {level === 'bad' && <rect x="1.5" y="1.5" width="9" height="9" fill={colour} />}
      {level === 'off' && <circle cx="6" cy="6" r="3.5" fill="none" stroke={colour} strokeWidth="1.5" />}
    </svg>
  );
}
