// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState, type ReactNode } from 'react';
import { prettyJson } from '../../api/pretty';
import { Dialog } from '../../ui/Dialog';
import { Field, Select } from '../../ui/Field';
import { JsonEditor } from '../../editor/JsonEditor';
import type { FieldType, PayloadField } from '../fields';
import { toCondition, toDraft, emptyDraft, operatorsFor, type Draft } from './draft';
import { parseFilter, type Clause, type Condition } from './filter';
import { ValuePicker } from './ValuePicker';

interface Props {
  collection: string;
  fields: readonly PayloadField[];
  vectors: readonly string[];
  condition?: Condition;
  clause: Clause;
  onDone: (condition: Condition, clause: Clause) => void;
  onClose: () => void;
}

const clauseTitles = [
  { value: 'must' as const, title: 'must (AND)' },
  { value: 'must_not' as const, title: 'must_not (NOT)' },
  { value: 'should' as const, title: 'should (OR)' },
];

const idField = '\0id';
const vectorField = '\0vector';
const otherField = '\0other';

export function ConditionDialog({ collection, fields, vectors, condition, clause: initial, onDone, onClose }: Props) {
  const filterable = useMemo(() => fields.filter(({ type }) => type !== 'object').sort((a, b) => Number(b.index !== undefined) - Number(a.index !== undefined)), [fields]);
  const [clause, setClause] = useState(initial);
  const [draft, setDraft] = useState<Draft | undefined>(() => (condition ? toDraft(condition) : emptyDraft(filterable[0]?.name ?? '', filterable[0]?.type ?? 'keyword')));
  const [json, setJson] = useState(() => (condition ? prettyJson(condition) : ''));
  const field = fields.find(({ name }) => name === draft?.key);
  const [customType, setCustomType] = useState<FieldType>('keyword');
  const type = field?.type ?? customType;
  const result = draft ? toCondition(draft) : parseFilter(json);
  const set = (change: Partial<Draft>) => draft && setDraft({ ...draft, ...change });
  const selected = draft?.operator === 'id' ? idField : draft?.operator === 'vector' ? vectorField : field ? field.name : otherField;
  const selectField = (name: string) => {
    if (name === idField) setDraft({ ...emptyDraft('', 'integer'), operator: 'id' });
    else if (name === vectorField) setDraft({ ...emptyDraft(vectors[0] ?? '', 'keyword'), operator: 'vector' });
    else setDraft(emptyDraft(name === otherField ? '' : name, fields.find((candidate) => candidate.name === name)?.type ?? 'keyword'));
  };
  return (
    <Dialog title={condition ? 'Edit condition' : 'Add condition'} onClose={onClose}>
      <form className="stack" onSubmit={(event) => { event.preventDefault(); if (result) { onDone(result, clause); onClose(); } }}>
        {!draft ? (
          <JsonEditor label="Condition" value={json} onChange={setJson} />
        ) : (
          <>
            <Field label="Field" hint={field && (field.index ? `${field.type}, indexed` : `${field.type}, not indexed: the filter scans all payloads`)}>
              {(id) => (
                <Select id={id} value={selected} onChange={selectField} options={[
                  ...filterable.map(({ name }) => ({ value: name, title: name })),
                  { value: idField, title: 'Point ID (has_id)' },
                  ...(vectors.length > 0 ? [{ value: vectorField, title: 'Vector is present (has_vector)' }] : []),
                  { value: otherField, title: 'Other field …' },
                ]} />
              )}
            </Field>
            {selected === otherField && (
              <div className="fields">
                <Field label={<code>key</code>} hint="The path of the field, such as owner.name or parts[].weight.">
                  {(id) => <input id={id} className="input" value={draft.key} onChange={(event) => set({ key: event.target.value })} required autoComplete="off" spellCheck={false} />}
                </Field>
                <Field label="Type">
                  {(id) => <Select id={id} value={customType} options={['keyword', 'integer', 'float', 'bool', 'datetime', 'text', 'geo', 'uuid']} onChange={(next) => { setCustomType(next); setDraft(emptyDraft(draft.key, next)); }} />}
                </Field>
              </div>
            )}
            {selected !== idField && selected !== vectorField && (
              <Select label="Operator" value={draft.operator} options={operatorsFor(type)} onChange={(operator) => set({ operator })} />
            )}
            <Inputs draft={draft} set={set} type={type} collection={collection} field={field} vectors={vectors} />
          </>
        )}
        <footer>
          <span className="grow"><Select label="Clause" value={clause} options={clauseTitles} onChange={setClause} /></span>
          <button type="submit" className="button main" disabled={!result}>Apply</button>
        </footer>
      </form>
    </Dialog>
  );
}

interface InputsProps { draft: Draft; set: (change: Partial<Draft>) => void; type: FieldType; collection: string; field?: PayloadField; vectors: readonly string[] }

function Inputs({ draft, set, type, collection, field, vectors }: InputsProps): ReactNode {
  const { operator, texts } = draft;
  const textInput = (index: 0 | 1 | 2, label: string, hint?: string) => (
    <Field label={label} hint={hint}>
      {(id) => (
        <input
          id={id} className="input" value={texts[index]} autoComplete="off" spellCheck={false}
          onChange={(event) => set({ texts: texts.with(index, event.target.value) as Draft['texts'] })}
        />
      )}
    </Field>
  );
  switch (operator) {
    case 'is':
    case 'except':
    case 'id':
      return <ValuePicker key={`${draft.key} ${operator}`} collection={collection} field={field} name={draft.key} type={operator === 'id' ? 'integer' : type} values={draft.values} onChange={(values) => set({ values })} />;
    case 'range':
    case 'count':
      return <div className="fields">{textInput(0, 'From (gte)', operator === 'range' && type === 'datetime' ? 'For example 2024-06-30 or 2024-06-30T12:00:00Z.' : undefined)}{textInput(1, 'To (lte)')}</div>;
    case 'near':
      return <div className="fields">{textInput(0, 'Latitude')}{textInput(1, 'Longitude')}{textInput(2, 'Radius in metres')}</div>;
    case 'vector':
      return <Select label="Vector" value={draft.key} options={vectors.map((name) => ({ value: name, title: name === '' ? 'Default (unnamed) vector' : name }))} onChange={(key) => set({ key })} />;
    case 'empty':
    case 'null':
      return null;
    default:
      return textInput(0, 'Text', field?.index === 'text' ? undefined : 'Without a full-text index, the match is case-sensitive.');
  }
}
