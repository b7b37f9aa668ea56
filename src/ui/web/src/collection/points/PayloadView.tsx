// SPDX-License-Identifier: Apache-2.0
/** Shows a payload as a list of fields. Long values are collapsed, and URLs and images stay plain text until the user opts in. */
import { useState } from 'react';
import { prettyJson } from '../../api/pretty';
import { CopyButton } from '../../ui/CopyButton';
import { JsonView } from '../../ui/JsonView';
import { quoteKey, type Payload } from '../fields';
import { equalityCondition, type Condition } from '../filter/filter';

interface Props { payload: Payload; onFilter?: (condition: Condition) => void }

const maxTextLength = 400;
const initialItems = 12;
const initialFields = 100;

export function PayloadView({ payload, onFilter }: Props) {
  const [visibleCount, setVisibleCount] = useState(initialFields);
  const entries = Object.entries(payload);
  if (entries.length === 0) return <p className="soft small">No payload.</p>;
  return (
    <dl className="payload">
      {entries.slice(0, visibleCount).map(([key, value]) => {
        const condition = onFilter && equalityCondition(quoteKey(key), value);
        const isLong = typeof value === 'string' && value.length > maxTextLength;
        return (
          <div key={key}>
            <dt title={key}>{key}</dt>
            <dd><Value name={key} value={value} onFilter={onFilter} /></dd>
            <span className="payload-tools">
              {condition && !isLong && <button type="button" className="icon-button" onClick={() => onFilter?.(condition)} title="Filter by this value" aria-label={`Filter by ${key}`}>=</button>}
              <CopyButton isSmall text={typeof value === 'string' ? value : prettyJson(value)} />
            </span>
          </div>
        );
      })}
      {entries.length > visibleCount && <button type="button" className="button small" onClick={() => setVisibleCount(visibleCount * 10)}>{entries.length - visibleCount} more fields</button>}
    </dl>
  );
}

function Value({ name, value, onFilter }: { name: string; value: unknown; onFilter?: (condition: Condition) => void }) {
  const [isOpen, setOpen] = useState(false);
  if (typeof value === 'string') return <Text value={value} />;
  if (typeof value !== 'object' || value === null) return <span className="number">{String(value)}</span>;
  const isPlainList = Array.isArray(value) && value.every((item) => typeof item !== 'object');
  const keys = recordKeys(value);
  if (keys) return <Records records={value as Payload[]} keys={keys} />;
  if (!isPlainList) return <JsonView value={value} open={prettyJson(value).length < 600 ? 2 : 0} />;
  if (value.length === 0) return <span className="soft">empty array</span>;
  return (
    <span className="items">
      {value.slice(0, isOpen ? 1000 : initialItems).map((item, index) => {
        const condition = onFilter && equalityCondition(quoteKey(name), item);
        return condition && String(item).length <= maxTextLength ? (
          <button key={index} type="button" className="item" title="Filter by this value" onClick={() => onFilter?.(condition)}>{String(item)}</button>
        ) : <span key={index}>{String(item).slice(0, maxTextLength)}</span>;
      })}
      {value.length > initialItems && !isOpen && <button type="button" className="button small plain" onClick={() => setOpen(true)}>… {value.length - initialItems} more</button>}
    </span>
  );
}

/** Returns the table columns for an array of small, flat objects, or `undefined` for any other value. */
function recordKeys(value: object): string[] | undefined {
  if (!Array.isArray(value) || value.length === 0) return undefined;
  const isSmall = (item: unknown) => typeof item === 'object' && item !== null && !Array.isArray(item) && Object.values(item).every((cell) => typeof cell !== 'object' && String(cell).length <= 80);
  if (!value.every(isSmall)) return undefined;
  const keys = [...new Set(value.flatMap((item) => Object.keys(item as Payload)))];
  return keys.length > 0 && keys.length <= 4 ? keys : undefined;
}

function Records({ records, keys }: { records: readonly Payload[]; keys: readonly string[] }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <table className="records">
        <thead><tr>{keys.map((key) => <th key={key} scope="col">{key}</th>)}</tr></thead>
        <tbody>
          {records.slice(0, isOpen ? 1000 : initialItems).map((record, index) => <tr key={index}>{keys.map((key) => <td key={key}>{record[key] === undefined ? '' : String(record[key])}</td>)}</tr>)}
        </tbody>
      </table>
      {records.length > initialItems && !isOpen && <button type="button" className="button small plain" onClick={() => setOpen(true)}>… {records.length - initialItems} more</button>}
    </>
  );
}

const urlPattern = /^https?:\/\/\S+$/i;
/** Only data URLs can be shown as images, because the content security policy blocks other hosts. */
const inlineImagePattern = /^data:image\/(png|jpeg|gif|webp|avif);/i;

function Text({ value }: { value: string }) {
  const [isExpanded, setExpanded] = useState(value.length <= maxTextLength);
  const [mode, setMode] = useState<'text' | 'link' | 'image'>('text');
  const isLink = urlPattern.test(value);
  const text = isExpanded ? value : `${value.slice(0, maxTextLength)} …`;
  return (
    <>
      {mode === 'link' ? <a href={value} target="_blank" rel="noopener noreferrer">{text}</a> : <span className="payload-text">{value === '' ? '“”' : text}</span>}
      {mode === 'image' && <img src={value} alt="" onError={() => setMode('text')} />}
      {' '}
      {!isExpanded && <button type="button" className="button small" onClick={() => setExpanded(true)}>Show all {value.length.toLocaleString('en-GB')} characters</button>}
      {mode === 'text' && inlineImagePattern.test(value) && <button type="button" className="button small" onClick={() => setMode('image')}>Show image</button>}
      {mode === 'text' && isLink && <button type="button" className="button small" onClick={() => setMode('link')} title="Turns the URL into a link without opening it.">Show as link</button>}
    </>
  );
}
