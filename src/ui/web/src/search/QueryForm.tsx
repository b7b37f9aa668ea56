// SPDX-License-Identifier: Apache-2.0
import type { ReactNode } from 'react';
import { prettyJson } from '../api/pretty';
import { FilterBar } from '../collection/filter/FilterBar';
import { vectorTitle } from '../collection/info';
import { Checkbox, Field, Select } from '../ui/Field';
import { NumberInput } from '../ui/NumberInput';
import { ExampleInput, ExampleList, PairList } from './ExampleInput';
import { FormulaInput } from './FormulaInput';
import { updateBody, groupFields, kindHints, kindOf, kindTitles, orderFields, prefetchesOf, withKind, type QueryBody, type CollectionContext, type Json, type QueryKind } from './query';

interface Props extends CollectionContext {
  collection: string;
  body: QueryBody;
  onChange: (body: QueryBody) => void;
  /** True if this form edits a prefetch of another query. */
  isPrefetch?: boolean;
  /** The action button, which submits the query or removes the prefetch. */
  children?: ReactNode;
}

/** The query types whose form is short enough to share a line with the action button. */
const singleLineKinds: readonly QueryKind[] = ['nearest', 'order', 'sample', 'all', 'other'];
const vectorKinds: readonly QueryKind[] = ['nearest', 'recommend', 'discover', 'context', 'feedback'];

export function QueryForm(props: Props) {
  const { collection, body, onChange, isPrefetch = false, vectors, fields } = props;
  const kind = kindOf(body);
  const set = (change: Partial<QueryBody>) => onChange(updateBody(body, change));
  const needsVector = vectorKinds.includes(kind);
  const prefetches = prefetchesOf(body);
  return (
    <div className="query">
      <div className="query-first">
        <Select
          label="Query type" value={kind} onChange={(next) => onChange(withKind(body, next, props))}
          options={kind === 'other' ? [...kindTitles, { value: 'other' as const, title: 'Custom (edit the JSON)' }] : kindTitles}
        />
        {needsVector && vectors.length > 1 && (
          <Select
            label="Vector (using)" value={body.using ?? ''} onChange={(name) => set({ using: name === '' ? undefined : name })}
            options={vectors.map((item) => ({ value: item.name, title: `using ${vectorTitle(item)}` }))}
          />
        )}
        <Inputs {...props} kind={kind} set={set} />
        {(isPrefetch || singleLineKinds.includes(kind)) && props.children}
      </div>
      {kindHints[kind] && !isPrefetch && <p className="soft small">{kindHints[kind]}</p>}
      {prefetches.length > 0 && (
        <div className="prefetches">
          {prefetches.map((prefetch, index) => (
            <fieldset key={index}>
              <legend>Prefetch {index + 1}</legend>
              <QueryForm {...props} isPrefetch body={prefetch} onChange={(next) => set({ prefetch: prefetches.map((old, position) => (position === index ? next : old)) })}>
                {prefetches.length > 1 && <button type="button" className="button plain" aria-label={`Remove prefetch ${index + 1}`} onClick={() => set({ prefetch: prefetches.filter((_, position) => position !== index) })}>×</button>}
              </QueryForm>
            </fieldset>
          ))}
          <div><button type="button" className="button small" onClick={() => set({ prefetch: [...prefetches, { ...prefetches.at(-1), limit: 50 }] })}>+ Prefetch</button></div>
        </div>
      )}
      <div className="row">
        {prefetches.length > 0 && <span className="soft small">Filter for all prefetches:</span>}
        <FilterBar collection={collection} fields={fields} vectors={vectors.map(({ name }) => name)} filter={body.filter} onChange={(filter) => set({ filter })} />
        {isPrefetch && <label className="row small soft inner-limit"><code>limit</code> <NumberInput min={1} value={body.limit ?? 10} onChange={(limit) => set({ limit })} /></label>}
      </div>
      {!isPrefetch && <Options {...props} kind={kind} set={set} />}
      {!isPrefetch && !singleLineKinds.includes(kind) && <div>{props.children}</div>}
    </div>
  );
}

type SectionProps = Props & { kind: QueryKind; set: (change: Partial<QueryBody>) => void };

function Inputs({ body, kind, set, vectors, fields, isPrefetch }: SectionProps) {
  const vector = vectors.find(({ name }) => name === (body.using ?? ''));
  const query = body.query as Json;
  const nested = (key: string) => (query[key] ?? {}) as Json;
  switch (kind) {
    case 'nearest': {
      const hasNearestKey = typeof query === 'object' && query !== null && 'nearest' in query;
      return <ExampleInput label="Query input" isMain={!isPrefetch} value={hasNearestKey ? query.nearest : query} vector={vector} onChange={(value) => set({ query: hasNearestKey ? { ...query, nearest: value } : value })} />;
    }
    case 'recommend': {
      const examples = nested('recommend') as { positive?: unknown[]; negative?: unknown[]; strategy?: string };
      const change = (next: Json) => set({ query: { ...query, recommend: { ...examples, ...next } } });
      return (
        <div className="fields wide">
          <ExampleList label="Positive examples" values={examples.positive ?? []} vector={vector} onChange={(positive) => change({ positive })} />
          <ExampleList label="Negative examples" values={examples.negative ?? []} vector={vector} onChange={(negative) => change({ negative })} />
          <Field label={<code>strategy</code>} hint="How the examples are combined into one score.">
            {(id) => <Select id={id} value={examples.strategy ?? 'average_vector'} onChange={(strategy) => change({ strategy })} options={['average_vector', 'best_score', 'sum_scores']} />}
          </Field>
        </div>
      );
    }
    case 'discover': {
      const { target, context } = nested('discover');
      const change = (next: Json) => set({ query: { ...query, discover: { target, context, ...next } } });
      return (
        <div className="stack grow">
          <ExampleInput label="Target" isMain={!isPrefetch} value={target} vector={vector} onChange={(value) => change({ target: value })} />
          <PairList pairs={pairsOf(context)} vector={vector} onChange={(pairs) => change({ context: pairs })} />
        </div>
      );
    }
    case 'context':
      return <PairList pairs={pairsOf(query.context)} vector={vector} onChange={(context) => set({ query: { ...query, context } })} />;
    case 'feedback': {
      const { feedback = [], ...rest } = nested('relevance_feedback') as { feedback?: { example: unknown; score: number }[] } & Json;
      const change = (next: Json) => set({ query: { ...query, relevance_feedback: { ...rest, feedback, ...next } } });
      return (
        <div className="stack grow">
          <ExampleInput label="Target" isMain={!isPrefetch} value={rest.target} vector={vector} onChange={(target) => change({ target })} />
          {feedback.map((item, index) => (
            <div key={index} className="pair rating">
              <ExampleInput label={`Feedback example ${index + 1}`} value={item.example} vector={vector} onChange={(example) => change({ feedback: feedback.with(index, { ...item, example }) })} />
              <NumberInput
                step={0.1} aria-label={`Feedback score ${index + 1}`} title="Feedback score. Higher means more relevant." value={item.score}
                onChange={(score) => change({ feedback: feedback.with(index, { ...item, score: score ?? 0 }) })}
              />
              <button type="button" className="button plain" aria-label="Remove feedback" onClick={() => change({ feedback: feedback.filter((_, position) => position !== index) })}>×</button>
            </div>
          ))}
          <div><button type="button" className="button small" onClick={() => change({ feedback: [...feedback, { example: '', score: 1 }] })}>+ Feedback</button></div>
        </div>
      );
    }
    case 'fusion': {
      const rrf = query.rrf as { k?: number; weights?: number[] } | undefined;
      const prefetches = prefetchesOf(body);
      const selected = rrf ? 'weights' : String(query.fusion);
      return (
        <>
          <Select label="Fusion method" value={selected} onChange={(next) => set({ query: next === 'weights' ? { rrf: { k: 60, weights: prefetches.map(() => 1) } } : { fusion: next } })} options={[
            { value: 'rrf', title: 'Reciprocal rank fusion (rrf)' }, { value: 'weights', title: 'Weighted reciprocal rank fusion (rrf)' }, { value: 'dbsf', title: 'Distribution-based score fusion (dbsf)' },
          ]} />
          {rrf && prefetches.map((_, index) => (
            <label key={index} className="option">
              <span>Weight {index + 1}</span>
              <NumberInput
                step={0.1} value={rrf.weights?.[index] ?? 1}
                onChange={(weight) => set({ query: { rrf: { ...rrf, weights: prefetches.map((_prefetch, position) => (position === index ? (weight ?? 1) : (rrf.weights?.[position] ?? 1))) } } })}
              />
            </label>
          ))}
        </>
      );
    }
    case 'formula':
      return <FormulaInput formula={query.formula} fields={fields} onChange={(formula) => set({ query: { ...query, formula } })} />;
    case 'order': {
      const order = query.order_by as string | { key: string; direction?: string };
      const { key, direction = 'asc' } = typeof order === 'string' ? { key: order } : order;
      const orderable = orderFields(fields);
      if (orderable.length === 0) return <p className="soft small">Ordering requires a payload index on a numeric or datetime field. Create one on the “Indexes and settings” tab.</p>;
      return (
        <>
          <Select label="Field" value={key} options={orderable.map(({ name }) => name)} onChange={(next) => set({ query: { order_by: { key: next, direction } } })} />
          <Select label="Direction" value={direction} options={[{ value: 'asc', title: 'Ascending' }, { value: 'desc', title: 'Descending' }]} onChange={(next) => set({ query: { order_by: { key, direction: next } } })} />
        </>
      );
    }
    default:
      return null;
  }
}

function pairsOf(context: unknown): { positive: unknown; negative: unknown }[] {
  if (context == null) return [];
  return (Array.isArray(context) ? context : [context]) as { positive: unknown; negative: unknown }[];
}

/** The optional search parameters, collapsed by default. */
function Options({ body, kind, set, fields }: SectionProps) {
  const query = body.query;
  const nearest = typeof query === 'object' && query !== null && 'nearest' in query ? (query as Json) : undefined;
  const mmr = nearest?.mmr as { diversity?: number } | undefined;
  const example = nearest ? nearest.nearest : query;
  const params = body.params ?? {};
  const setParam = (name: string, value: unknown) => {
    const next = Object.fromEntries(Object.entries({ ...params, [name]: value }).filter(([, item]) => item !== undefined));
    set({ params: Object.keys(next).length === 0 ? undefined : next });
  };
  const hasScore = kind !== 'all' && kind !== 'order' && kind !== 'sample';
  return (
    <details className="more">
      <summary>Options: {summarizeOptions(body)}</summary>
      <div className="options">
        <NumberParam name="limit" hint={body.group_by === undefined ? 'Maximum number of results.' : 'Maximum number of groups.'} value={body.limit ?? 10} onChange={(limit) => set({ limit: limit ?? 10 })} />
        {body.group_by === undefined && <NumberParam name="offset" hint="Number of results to skip." value={body.offset} min={0} onChange={(offset) => set({ offset })} />}
        {hasScore && (
          <NumberParam name="score_threshold" hint="Omits results with a worse score." value={body.score_threshold as number | undefined} step="any" onChange={(value) => set({ score_threshold: value })} />
        )}
        <Field label={<code>group_by</code>} hint="Groups the results by a payload field.">
          {(id) => (
            <Select
              id={id} value={body.group_by ?? ''} options={[{ value: '', title: '–' }, ...groupFields(fields).map(({ name }) => ({ value: name, title: name }))]}
              onChange={(name) => set(name === '' ? { group_by: undefined, group_size: undefined } : { group_by: name, group_size: body.group_size ?? 3, offset: undefined })}
            />
          )}
        </Field>
        {body.group_by !== undefined && <NumberParam name="group_size" hint="Maximum results per group." value={body.group_size ?? 3} onChange={(size) => set({ group_size: size ?? 3 })} />}
        {vectorKinds.includes(kind) && (
          <NumberParam name="hnsw_ef" hint="Size of the candidate list. Higher values improve recall." value={params.hnsw_ef as number | undefined} onChange={(ef) => setParam('hnsw_ef', ef)} />
        )}
        {kind === 'nearest' && (
          <Checkbox checked={mmr !== undefined} onChange={(isChecked) => set({ query: isChecked ? { nearest: example, mmr: { diversity: 0.5, candidates_limit: 100 } } : example })}>
            Diversify the results (<code>mmr</code>)
          </Checkbox>
        )}
        {mmr && (
          <NumberParam name="diversity" hint="0 favours relevance, 1 favours diversity." step={0.1} min={0} value={mmr.diversity ?? 0.5} onChange={(diversity) => set({ query: { ...nearest, mmr: { ...mmr, diversity } } })} />
        )}
        {vectorKinds.includes(kind) && <Checkbox checked={params.exact === true} onChange={(exact) => setParam('exact', exact || undefined)}>Scan all vectors (<code>exact</code>)</Checkbox>}
      </div>
    </details>
  );
}

function summarizeOptions({ limit = 10, offset, group_by: group, params }: QueryBody): string {
  const parts = [`${limit} ${group === undefined ? 'results' : `groups by ${group}`}`];
  if (offset) parts.push(`offset ${offset}`);
  if (params && Object.keys(params).length > 0) parts.push(prettyJson(params).replace(/[{}"]/g, '').trim());
  return parts.join(', ');
}

interface NumberParamProps { name: string; hint: string; value: number | undefined; onChange: (value: number | undefined) => void; step?: number | 'any'; min?: number }

/** A numeric request parameter, labelled with its API name. */
function NumberParam({ name, hint, value, onChange, step = 1, min }: NumberParamProps) {
  return (
    <Field label={<code>{name}</code>} hint={hint}>
      {(id) => <NumberInput id={id} step={step} min={min ?? (step === 1 ? 1 : undefined)} value={value} onChange={onChange} />}
    </Field>
  );
}
