// SPDX-License-Identifier: Apache-2.0
/** Builds table columns for payload fields. */
import { prettyJson } from '../../api/pretty';
import type { Column } from '../../ui/Table';
import type { PayloadField } from '../fields';
import { equalityCondition, type Condition } from '../filter/filter';

export interface Cells { cells: Record<string, unknown> }

/** The field with the longest values takes the remaining width. */
export function payloadColumns<Row extends Cells>(names: readonly string[], fields: readonly PayloadField[], onFilter: (condition: Condition) => void): Column<Row>[] {
  const byName = new Map(fields.map((field) => [field.name, field]));
  const sizeOf = (name: string) => byName.get(name)?.size ?? 0;
  const widest = names.reduce((best, name) => (sizeOf(name) > sizeOf(best) ? name : best), names[0] ?? '');
  return names.map((name, index) => {
    const type = byName.get(name)?.type;
    const isNumber = type === 'integer' || type === 'float';
    return {
      name, title: <span title={name}>{name}</span>, align: isNumber ? 'right' : undefined,
      width: name === widest ? undefined : isNumber || type === 'bool' ? '112px' : index === 0 ? '22%' : '13%',
      hide: index < 2 ? undefined : index === 2 ? 'narrow' : 'medium',
      render: ({ cells }) => <Cell name={name} value={cells[name]} onFilter={onFilter} />,
    };
  });
}

const maxCellLength = 300;

function Cell({ name, value, onFilter }: { name: string; value: unknown; onFilter: (condition: Condition) => void }) {
  if (value === undefined || value === null) return <span className="soft">{value === null ? 'null' : ''}</span>;
  const isPlainList = Array.isArray(value) && value.every((item) => typeof item !== 'object');
  const text = (isPlainList ? value.join(', ') : typeof value === 'object' ? prettyJson(value) : String(value)).slice(0, maxCellLength);
  const condition = typeof value === 'string' && value.length > 200 ? undefined : equalityCondition(name, value);
  return (
    <span className="cell">
      <span title={text.length > 20 ? text : undefined}>{text}</span>
      {condition && <button type="button" tabIndex={-1} title="Filter by this value" aria-label={`Filter by value ${text}`} onClick={() => onFilter(condition)}>=</button>}
    </span>
  );
}
