// SPDX-License-Identifier: Apache-2.0
/** The loading, empty and error states of a view. */
import type { ReactNode } from 'react';
import { messageOf } from '../api/client';

/** A skeleton placeholder that is shown while data loads. */
export function Loading({ rows = 6 }: { rows?: number }) {
  const widths = [62, 84, 45, 73, 58, 90, 50, 78];
  return (
    <div className="loading" role="status" aria-label="Loading">
      {Array.from({ length: rows }, (_, row) => <i key={row} style={{ width: `${widths[row % widths.length]}%` }} />)}
    </div>
  );
}

/** An empty state. `children` should explain the view and offer the first step. */
export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return <div className="state"><h2>{title}</h2>{children}</div>;
}

/** An error state. `children` can say what still works. */
export function Failed({ error, retry, children }: { error: unknown; retry?: () => void; children?: ReactNode }) {
  return (
    <div className="state failed" role="alert">
      <span>{messageOf(error)}</span>
      {children}
      {retry && <button type="button" className="button small" onClick={retry}>Try again</button>}
    </div>
  );
}
