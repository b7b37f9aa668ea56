// SPDX-License-Identifier: Apache-2.0
import { Fragment, useState } from 'react';
import { CopyButton } from '../../ui/CopyButton';
import { Dialog } from '../../ui/Dialog';
import { Menu } from '../../ui/Menu';
import { JsonEditor } from '../../editor/JsonEditor';
import { prettyJson } from '../../api/pretty';
import type { PayloadField } from '../fields';
import { ConditionDialog } from './ConditionDialog';
import { add, clauses, conditionsOf, conditionWords, groupOf, isNothing, readFilter, withConditions, type Clause, type Condition, type Filter } from './filter';
import './filter.css';

interface Props {
  collection: string;
  fields: readonly PayloadField[];
  /** Names of vectors; a condition can ask for one. */
  vectors: readonly string[];
  filter: Filter | undefined;
  onChange: (filter: Filter | undefined) => void;
}

/** The conditions of a filter beside each other. Each opens to be changed; groups hold conditions of their own. */
export function FilterBar(props: Props) {
  const { filter = {}, onChange, fields } = props;
  const [isJson, setJson] = useState(false);
  const change = (next: Filter) => onChange(isNothing(next) ? undefined : next);
  const other = Object.keys(filter).filter((key) => !clauses.includes(key as Clause));
  return (
    <div className="filter" role="group" aria-label="Filter">
      <Group {...props} filter={filter} onChange={change} to="must" />
      {other.map((key) => <button key={key} type="button" className="condition" onClick={() => setJson(true)}>{key}</button>)}
      <button type="button" className="button small plain" onClick={() => setJson(true)}>JSON</button>
      {!isNothing(filter) && <button type="button" className="button small plain" onClick={() => onChange(undefined)}>Clear</button>}
      {isJson && <JsonDialog filter={filter} fields={fields} onChange={change} onClose={() => setJson(false)} />}
    </div>
  );
}

interface GroupProps extends Omit<Props, 'filter' | 'onChange'> {
  filter: Filter;
  onChange: (filter: Filter) => void;
  /** Where a new condition goes. */
  to: Clause;
}

type Asked = { clause: Clause; index?: number; condition?: Condition };

function Group({ filter, onChange, to, ...names }: GroupProps) {
  const [asked, setAsked] = useState<Asked>();
  const replace = (clause: Clause, index: number, condition?: Condition) => {
    const next = [...conditionsOf(filter, clause)];
    next.splice(index, 1, ...(condition ? [condition] : []));
    onChange(withConditions(filter, clause, next));
  };
  const lists = names.fields.filter((field) => field.name.includes('[].')).map((field) => field.name.slice(0, field.name.indexOf('[].')));
  return (
    <>
      {clauses.map((clause) => conditionsOf(filter, clause).map((condition, index) => {
        const inside = groupOf(condition);
        const word = clause === 'must_not' ? 'not' : clause === 'should' && index > 0 ? 'or' : '';
        const remove = <button type="button" className="remove" aria-label="Remove condition" onClick={() => replace(clause, index)}>×</button>;
        const [name, what] = inside ? ['', ''] : conditionWords(condition);
        return (
          <Fragment key={`${clause}-${index}`}>
            {word && <span className="soft small">{word}</span>}
            {inside ? (
              <span className="condition group">
                <span className="soft small">{inside.kind === 'nested' ? <>nested <b>{inside.key}</b>:</> : 'any of:'}</span>
                <Group
                  {...names} filter={inside.filter} to={inside.kind === 'nested' ? 'must' : 'should'}
                  fields={inside.kind === 'nested' ? within(names.fields, inside.key ?? '') : names.fields}
                  onChange={(next) => replace(clause, index, isNothing(next) ? undefined : inside.kind === 'nested' ? { nested: { key: inside.key, filter: next } } : next)}
                />
                {remove}
              </span>
            ) : (
              <span className="condition">
                <button type="button" title={`${name} ${what}`} onClick={() => setAsked({ clause, index, condition })}><b>{name}</b> {what}</button>
                {remove}
              </span>
            )}
          </Fragment>
        );
      }))}
      <button type="button" className="button small" onClick={() => setAsked({ clause: to })}>+ Filter</button>
      {to === 'must' && !isNothing(filter) && (
        <Menu label="Add a group" title="+ Group" items={[
          { title: 'Any of (should)', run: () => onChange(add(filter, { should: [] })) },
          ...[...new Set(lists)].map((key) => ({ title: `Same element of ${key} (nested)`, run: () => onChange(add(filter, { nested: { key, filter: { must: [] } } })) })),
        ]} />
      )}
      {asked && (
        <ConditionDialog
          {...names} condition={asked.condition} clause={asked.clause} onClose={() => setAsked(undefined)}
          onDone={(condition, clause) => {
            const { index } = asked;
            if (index === undefined) onChange(add(filter, condition, clause));
            else if (clause === asked.clause) replace(clause, index, condition);
            else onChange(add(withConditions(filter, asked.clause, conditionsOf(filter, asked.clause).filter((_, place) => place !== index)), condition, clause));
          }}
        />
      )}
    </>
  );
}

/** The fields of the objects in a list, as a nested filter names them. */
function within(fields: readonly PayloadField[], key: string): PayloadField[] {
  const begin = `${key.replace(/\[\]$/, '')}[].`;
  return fields.filter(({ name }) => name.startsWith(begin)).map((field) => ({ ...field, name: field.name.slice(begin.length), index: undefined }));
}

function JsonDialog({ filter, fields, onChange, onClose }: { filter: Filter; fields: readonly PayloadField[]; onChange: (filter: Filter) => void; onClose: () => void }) {
  const [initial] = useState(isNothing(filter) ? '{\n  "must": [\n    \n  ]\n}' : prettyJson(filter));
  const [text, setText] = useState(initial);
  const read = text.trim() === '' ? {} : readFilter(text);
  const isEmpty = /^\s*(\{\s*\})?\s*$/.test(text);
  const done = () => {
    if (!read && !isEmpty) return;
    onChange(read ?? {});
    onClose();
  };
  return (
    <Dialog title="Filter as JSON" onClose={onClose} wide isUnsaved={text !== initial}>
      <JsonEditor label="Filter" value={text} onChange={setText} request="POST /collections/{collection_name}/points/scroll" fields={fields.map(({ name }) => name)} onRun={done} minHeight="200px" />
      <footer>
        {!read && !isEmpty && <span className="soft grow small">The filter must be a valid JSON object.</span>}
        <CopyButton text={text} />
        <button type="button" className="button main" disabled={!read && !isEmpty} onClick={done}>Apply</button>
      </footer>
    </Dialog>
  );
}
