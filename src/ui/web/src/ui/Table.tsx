// SPDX-License-Identifier: Apache-2.0
/** A virtualized table. It renders only the visible rows, so rendering cost does not grow with the row count. */
import { useEffect, useId, useMemo, useRef, useState, type CSSProperties, type KeyboardEvent, type ReactNode } from 'react';

export interface Column<Row> {
  name: string;
  title: ReactNode;
  render: (row: Row) => ReactNode;
  /** Returns the sort key of a row. A column without it is not sortable. */
  sortBy?: (row: Row) => string | number | null | undefined;
  align?: 'right';
  /** A CSS width. Columns without one share the remaining space. */
  width?: string;
  /** The width on screens narrower than 700 pixels. */
  narrow?: string;
  /** Hides the column on screens narrower than 700 (`narrow`) or 1,100 (`medium`) pixels. */
  hide?: 'narrow' | 'medium';
}

interface Props<Row> {
  /** The accessible name of the table. */
  label: string;
  columns: readonly Column<Row>[];
  rows: readonly Row[];
  rowKey: (row: Row) => string | number;
  /** The name of the sorted column, prefixed with `-` for descending order. */
  sort?: string;
  onSort?: (sort: string) => void;
  /** Called when the user clicks a row or presses Enter on it. */
  onOpen?: (row: Row) => void;
  selected?: string | number;
}

const rowHeight = 35; // This must equal --row plus the 1px border.

export function Table<Row>({ label, columns, rows, rowKey, sort = '', onSort, onOpen, selected }: Props<Row>) {
  const id = useId();
  const body = useRef<HTMLTableSectionElement>(null);
  const [viewport, setViewport] = useState({ from: 0, to: 40 });
  const [active, setActive] = useState(0);
  const sorted = useMemo(() => sortedRows(rows, columns, sort), [rows, columns, sort]);
  const total = sorted.length;

  useEffect(() => {
    const updateViewport = () => {
      if (!body.current) return;
      const above = -body.current.getBoundingClientRect().top;
      const from = Math.max(0, Math.floor(above / rowHeight) - 12);
      const to = Math.ceil((above + window.innerHeight) / rowHeight) + 12;
      // Round to multiples of 8 rows, so that slow scrolling does not render on every pixel.
      const next = { from: from - (from % 8), to: Math.max(to + (8 - (to % 8)), 16) };
      setViewport((old) => (old.from === next.from && old.to === next.to ? old : next));
    };
    updateViewport();
    document.addEventListener('scroll', updateViewport, { capture: true, passive: true });
    window.addEventListener('resize', updateViewport);
    return () => {
      document.removeEventListener('scroll', updateViewport, { capture: true });
      window.removeEventListener('resize', updateViewport);
    };
  }, [total]);

  const from = Math.min(viewport.from, Math.max(0, total - 1));
  const to = Math.min(viewport.to, total);

  const move = (next: number) => {
    const row = Math.max(0, Math.min(total - 1, next));
    setActive(row);
    if (!body.current) return;
    const top = body.current.getBoundingClientRect().top + row * rowHeight;
    if (top < 90) window.scrollBy({ top: top - 90 });
    else if (top + rowHeight > window.innerHeight - 20) window.scrollBy({ top: top + rowHeight - window.innerHeight + 20 });
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.target !== event.currentTarget) return;
    const row = sorted[active];
    const steps: Record<string, number> = { ArrowDown: active + 1, ArrowUp: active - 1, PageDown: active + 15, PageUp: active - 15, Home: 0, End: total - 1 };
    const next = steps[event.key];
    if (next !== undefined) move(next);
    else if (event.key === 'Enter' && row !== undefined && onOpen) onOpen(row);
    else return;
    event.preventDefault();
  };

  return (
    <div className="table-box">
      <table
        className="table" role="grid" aria-label={label} aria-rowcount={total + 1} tabIndex={0} onKeyDown={onKeyDown}
        aria-activedescendant={active >= from && active < to ? `${id}-${active}` : undefined}
      >
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column.name} scope="col" style={widths(column)} className={classOf(column)} aria-sort={sortState(column.name, sort)}>
                {column.sortBy && onSort ? (
                  <button type="button" onClick={() => onSort(nextSort(column, sort, rows))}>
                    {column.title}
                    {sort === column.name && ' ↑'}
                    {sort === `-${column.name}` && ' ↓'}
                  </button>
                ) : (
                  <span>{column.title}</span>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody ref={body}>
          {from > 0 && <tr className="space" aria-hidden><td style={{ height: from * rowHeight }} /></tr>}
          {sorted.slice(from, to).map((row, index) => {
            const position = from + index;
            const key = rowKey(row);
            const classes = [onOpen && 'clickable', position === active && 'active', selected === key && 'selected'].filter(Boolean).join(' ');
            return (
              <tr
                key={key} id={`${id}-${position}`} data-row aria-rowindex={position + 2} className={classes}
                onClick={(event) => {
                  setActive(position);
                  const isControl = (event.target as Element).closest('a, button, input, select, label');
                  if (onOpen && !isControl && getSelection()?.isCollapsed !== false) onOpen(row);
                }}
              >
                {columns.map((column) => <td key={column.name} className={classOf(column)}>{column.render(row)}</td>)}
              </tr>
            );
          })}
          {to < total && <tr className="space" aria-hidden><td style={{ height: (total - to) * rowHeight }} /></tr>}
        </tbody>
      </table>
    </div>
  );
}

function widths<Row>({ width, narrow }: Column<Row>): CSSProperties {
  return { '--width': width ?? 'auto', '--narrow': narrow ?? width ?? 'auto' } as CSSProperties;
}

function classOf<Row>(column: Column<Row>): string {
  return `${column.align ?? ''} ${column.hide ? `hide-${column.hide}` : ''}`.trim();
}

function sortState(name: string, sort: string): 'ascending' | 'descending' | undefined {
  if (sort === name) return 'ascending';
  return sort === `-${name}` ? 'descending' : undefined;
}

/** The first click sorts numbers in descending order and text in ascending order. Further clicks reverse the order. */
function nextSort<Row>(column: Column<Row>, sort: string, rows: readonly Row[]): string {
  const ascending = column.name;
  const descending = `-${ascending}`;
  if (sort === ascending) return descending;
  if (sort === descending) return ascending;
  return rows.some((row) => typeof column.sortBy?.(row) === 'number') ? descending : ascending;
}

const collator = new Intl.Collator('en', { numeric: true });

export function sortedRows<Row>(rows: readonly Row[], columns: readonly Column<Row>[], sort: string): readonly Row[] {
  const value = columns.find((column) => column.name === sort.replace(/^-/, ''))?.sortBy;
  if (!value) return rows;
  const sign = sort.startsWith('-') ? -1 : 1;
  return rows
    .map((row) => ({ row, sortKey: value(row) }))
    .sort((a, b) => {
      if (a.sortKey == null || b.sortKey == null) return Number(a.sortKey == null) - Number(b.sortKey == null); // Missing values sort last in both directions.
      return sign * (typeof a.sortKey === 'number' && typeof b.sortKey === 'number' ? a.sortKey - b.sortKey : collator.compare(String(a.sortKey), String(b.sortKey)));
    })
    .map(({ row }) => row);
}
