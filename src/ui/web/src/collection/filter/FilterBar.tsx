// SPDX-License-Identifier: Apache-2.0
import { Fragment, useState } from 'react';
import { CopyButton } from '../../ui/CopyButton';
import { Dialog } from '../../ui/Dialog';
import { Menu } from '../../ui/Menu';
import { JsonEditor } from '../../editor/JsonEditor';
import { prettyJson } from '../../api/pretty';
import type { PayloadField } from '../fields';
import { ConditionDialog } from './ConditionDialog';
import { addCondition, clauses, conditionsOf, describeCondition, groupOf, isEmptyFilter, parseFilter, withConditions, type Clause, type Condition, type Filter } from './filter';
import './filter.css';

interface Props {
  collection: string;
  fields: readonly PayloadField[];
  /** The vector names that a `has_vector` condition can refer to. */
  vectors: readonly string[];
  filter: Filter | undefined;
  onChange: (filter: Filter | undefined) => void;
}

/** Shows the conditions of a filter as a row of editable chips. Groups contain their own conditions. */
export function FilterBar(props: Props) {
  const { filter = {}, onChange, fields } = props;
  const [isJson, setJson] = useState(false);
  const change = (next: Filter) => onChange(isEmptyFilter(next) ? undefined : next);
  const otherKeys = Object.keys(filter).filter((key) => !clauses.includes(key as Clause));
  return (
    <div className="filter" role="group" aria-label="Filter">
      <Group {...props} filter={filter} onChange={change} defaultClause="must" />
      {otherKeys.map((key) => <button key={key} type="button" className="condition" onClick={() => setJson(true)}>{key}</button>)}
      <button type="button" className="button small plain" onClick={() => setJson(true)}>JSON</button>
      {!isEmptyFilter(filter) && <button type="button" className="button small plain" onClick={() => onChange(undefined)}>Clear</button>}
      {isJson && <JsonDialog filter={filter} fields={fields} onChange={change} onClose={() => setJson(false)} />}
    </div>
  );
}

interface GroupProps extends Omit<Props, 'filter' | 'onChange'> {
  filter: Filter;
  onChange: (filter: Filter) => void;
  /** The clause that new conditions are added to by default. */
  defaultClause: Clause;
}

type EditedCondition = { clause: Clause; index?: number; condition?: Condition };

function Group({ filter, onChange, defaultClause, ...context }: GroupProps) {
  const [editing, setEditing] = useState<EditedCondition>();
  const replace = (clause: Clause, index: number, condition?: Condition) => {
    const next = [...conditionsOf(filter, clause)];
    next.splice(index, 1, ...(condition ? [condition] : []));
    onChange(withConditions(filter, clause, next));
  };
  const arrayKeys = context.fields.filter((field) => field.name.includes('[].')).map((field) => field.name.slice(0, field.name.indexOf('[].')));
  return (
    <>
      {clauses.map((clause) => conditionsOf(filter, clause).map((condition, index) => {
        const group = groupOf(condition);
        const conjunction = clause === 'must_not' ? 'not' : clause === 'should' && index > 0 ? 'or' : '';
        const remove = <button type="button" className="remove" aria-label="Remove condition" onClick={() => replace(clause, index)}>×</button>;
        const [name, predicate] = group ? ['', ''] : describeCondition(condition);
        return (
          <Fragment key={`${clause}-${index}`}>
            {conjunction && <span className="soft small">{conjunction}</span>}
            {group ? (
              <span className="condition group">
                <span className="soft small">{group.kind === 'nested' ? <>nested <b>{group.key}</b>:</> : 'any of:'}</span>
                <Group
                  {...context} filter={group.filter} defaultClause={group.kind === 'nested' ? 'must' : 'should'}
                  fields={group.kind === 'nested' ? nestedFields(context.fields, group.key ?? '') : context.fields}
                  onChange={(next) => replace(clause, index, isEmptyFilter(next) ? undefined : group.kind === 'nested' ? { nested: { key: group.key, filter: next } } : next)}
                />
                {remove}
              </span>
            ) : (
              <span className="condition">
                <button type="button" title={`${name} ${predicate}`} onClick={() => setEditing({ clause, index, condition })}><b>{name}</b> {predicate}</button>
                {remove}
              </span>
            )}
          </Fragment>
        );
      }))}
      <button type="button" className="button small" onClick={() => setEditing({ clause: defaultClause })}>+ Filter</button>
      {defaultClause === 'must' && !isEmptyFilter(filter) && (
        <Menu label="Add a group" title="+ Group" items={[
          { title: 'Any of (should)', run: () => onChange(addCondition(filter, { should: [] })) },
          ...[...new Set(arrayKeys)].map((key) => ({ title: `Same element of ${key} (nested)`, run: () => onChange(addCondition(filter, { nested: { key, filter: { must: [] } } })) })),
        ]} />
      )}
      {editing && (
        <ConditionDialog
          {...context} condition={editing.condition} clause={editing.clause} onClose={() => setEditing(undefined)}
          onDone={(condition, clause) => {
            const { index } = editing;
            if (index === undefined) onChange(addCondition(filter, condition, clause));
            else if (clause === editing.clause) replace(clause, index, condition);
            else onChange(addCondition(withConditions(filter, editing.clause, conditionsOf(filter, editing.clause).filter((_, position) => position !== index)), condition, clause));
          }}
        />
      )}
    </>
  );
}

/** Returns the fields of the objects in an array, with paths relative to the array, as a `nested` filter expects. */
function nestedFields(fields: readonly PayloadField[], key: string): PayloadField[] {
  const prefix = `${key.replace(/\[\]$/, '')}[].`;
  return fields.filter(({ name }) => name.startsWith(prefix)).map((field) => ({ ...field, name: field.name.slice(prefix.length), index: undefined }));
}

function JsonDialog({ filter, fields, onChange, onClose }: { filter: Filter; fields: readonly PayloadField[]; onChange: (filter: Filter) => void; onClose: () => void }) {
  const [initial] = useState(isEmptyFilter(filter) ? '{\n  "must": [\n    \n  ]\n}' : prettyJson(filter));
  const [text, setText] = useState(initial);
  const parsed = text.trim() === '' ? {} : parseFilter(text);
  const isEmpty = /^\s*(\{\s*\})?\s*$/.test(text);
  const apply = () => {
    if (!parsed && !isEmpty) return;
    onChange(parsed ?? {});
    onClose();
  };
  return (
    <Dialog title="Filter as JSON" onClose={onClose} wide isUnsaved={text !== initial}>
      <JsonEditor label="Filter" value={text} onChange={setText} request="POST /collections/{collection_name}/points/scroll" fields={fields.map(({ name }) => name)} onRun={apply} minHeight="200px" />
      <footer>
        {!parsed && !isEmpty && <span className="soft grow small">The filter must be a valid JSON object.</span>}
        <CopyButton text={text} />
        <button type="button" className="button main" disabled={!parsed && !isEmpty} onClick={apply}>Apply</button>
      </footer>
    </Dialog>
  );
}
