// SPDX-License-Identifier: Apache-2.0
/** Shows JSON as a collapsible tree. Long values start collapsed and are rendered only when expanded. */
import { useState, type ReactNode } from 'react';

interface Props {
  value: unknown;
  /** The number of levels that are initially expanded. */
  open?: number;
}

const maxTextLength = 400;
const initialEntries = 100;
const maxLineLength = 76;

export function JsonView({ value, open = 2 }: Props) {
  return <div className="json"><Value value={value} open={open} /></div>;
}

function Value({ value, open, name, comma = false }: Props & { name?: ReactNode; comma?: boolean }) {
  const end = comma ? ',' : '';
  if (typeof value === 'string') return <div>{name}<Text value={value} />{end}</div>;
  if (value === null || typeof value !== 'object') return <div>{name}<span className="other">{String(value)}</span>{end}</div>;
  return <Branch value={value} open={open ?? 0} name={name} end={end} />;
}

function Text({ value }: { value: string }) {
  const [isExpanded, setExpanded] = useState(value.length <= maxTextLength);
  return (
    <span className="string">
      {JSON.stringify(isExpanded ? value : value.slice(0, maxTextLength))}
      {!isExpanded && <button type="button" className="fold" onClick={() => setExpanded(true)}>… {value.length - maxTextLength} more characters</button>}
    </span>
  );
}

function Branch({ value, open, name, end }: { value: object; open: number; name: ReactNode; end: string }) {
  const isList = Array.isArray(value);
  const entries = isList ? value.map((item, index) => [String(index), item] as const) : Object.entries(value);
  const isVector = isList && value.length > 8 && value.every((item) => typeof item === 'number');
  const [isOpen, setOpen] = useState(open > 0 && !isVector);
  const [visibleCount, setVisibleCount] = useState(initialEntries);
  const [left, right] = isList ? ['[', ']'] : ['{', '}'];
  if (entries.length === 0) return <div>{name}{left}{right}{end}</div>;
  if (!isVector && fitsLine(entries, isList)) {
    return (
      <div>
        {name}{left}
        {entries.map(([key, item], index) => (
          <span key={key}>
            {index > 0 && ', '}
            {!isList && <span className="key">{JSON.stringify(key)}: </span>}
            <span className={typeof item === 'string' ? 'string' : 'other'}>{typeof item === 'string' ? JSON.stringify(item) : String(item)}</span>
          </span>
        ))}
        {right}{end}
      </div>
    );
  }
  if (!isOpen) {
    return (
      <div>
        {name}{left}
        <button type="button" className="fold" aria-expanded={false} onClick={() => setOpen(true)}>
          {isVector ? `${value.slice(0, 3).map((item: number) => Number(item.toPrecision(3))).join(', ')}, … ${value.length} values` : `… ${entries.length}`}
        </button>
        {right}{end}
      </div>
    );
  }
  return (
    <div>
      {name}
      <button type="button" className="fold" aria-expanded aria-label="Collapse" onClick={() => setOpen(false)}>{left}</button>
      <div className="inside">
        {entries.slice(0, visibleCount).map(([key, item], index) => (
          <Value
            key={key} value={item} open={open - 1} comma={index < entries.length - 1}
            name={isList ? undefined : <span className="key">{JSON.stringify(key)}: </span>}
          />
        ))}
        {visibleCount < entries.length && (
          <button type="button" className="fold" onClick={() => setVisibleCount(visibleCount * 10)}>… {entries.length - visibleCount} more</button>
        )}
      </div>
      {right}{end}
    </div>
  );
}

/** Returns whether an array or object is flat and short enough for one line. */
function fitsLine(entries: readonly (readonly [string, unknown])[], isList: boolean): boolean {
  let length = 0;
  for (const [key, item] of entries) {
    if (item !== null && typeof item === 'object') return false;
    length += String(item).length + (isList ? 2 : key.length + 6);
    if (length > maxLineLength) return false;
  }
  return true;
}
