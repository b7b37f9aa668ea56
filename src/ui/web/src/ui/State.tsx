// SPDX-License-Identifier: Apache-2.0
/** What a view shows when it has nothing to show. */
import type { ReactNode } from 'react';
import { messageOf } from '../api/client';

/** The shape of what comes, not a spinner. */
export function Loading({ rows = 6 }: { rows?: number }) {
  const widths = [62, 84, 45, 73, 58, 90, 50, 78];
  return (
    <div className="loading" role="status" aria-label="Loading">
      {Array.from({ length: rows }, (_, row) => <i key={row} style={{ width: `${widths[row % widths.length]}%` }} />)}
    </div>
  );
}

/** What this place is for, and the first step as a button or link below it. */
export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return <div className="state"><h2>{title}</h2>{children}</div>;
}

/** What failed; `children` say what still works. */
export function Failed({ error, retry, children }: { error: unknown; retry?: () => void; children?: ReactNode }) {
  return (
    <div className="state failed" role="alert">
      <span>{messageOf(error)}</span>
      {children}
      {retry && <button type="button" className="button small" onClick={retry}>Try again</button>}
    </div>
  );
}
