// SPDX-License-Identifier: Apache-2.0
/**
 * Functions that read and edit the body of `points/query`. The body itself is the form's state, and the form changes only individual fields, so
 * parameters that it has no control for are preserved.
 */
import { parseJson } from '../api/json';
import { path, type ApiRequest } from '../api/request';
import type { PayloadField } from '../collection/fields';
import type { Filter } from '../collection/filter/filter';
import type { VectorKind } from '../collection/info';
import { parsePointId } from '../collection/points/point';

export type Json = Record<string, unknown>;

export interface QueryBody extends Json {
  query?: unknown;
  prefetch?: unknown;
  using?: string;
  filter?: Filter;
  limit?: number;
  offset?: number;
  params?: Json;
  group_by?: string;
  group_size?: number;
}

export type QueryKind = 'nearest' | 'recommend' | 'discover' | 'context' | 'feedback' | 'fusion' | 'formula' | 'order' | 'sample' | 'all' | 'other';

export const kindTitles: { value: QueryKind; title: string }[] = [
  { value: 'nearest', title: 'Nearest neighbours' },
  { value: 'recommend', title: 'Recommend' },
  { value: 'discover', title: 'Discover' },
  { value: 'context', title: 'Context' },
  { value: 'feedback', title: 'Relevance feedback' },
  { value: 'fusion', title: 'Hybrid (fusion)' },
  { value: 'formula', title: 'Formula (score boosting)' },
  { value: 'order', title: 'Order by field' },
  { value: 'sample', title: 'Random sample' },
  { value: 'all', title: 'All points, by ID' },
];

export const kindHints: Partial<Record<QueryKind, string>> = {
  recommend: 'Finds points that are similar to the positive examples and dissimilar to the negative examples.',
  discover: 'Finds points that are similar to the target and closer to the positive than to the negative example of each context pair.',
  context: 'Finds points that are closer to the positive than to the negative example of each context pair, without a target.',
  feedback: 'Finds points that are similar to the target, and adjusts the ranking with relevance scores for earlier results.',
  fusion: 'Runs each prefetch, for example a dense and a sparse search, and fuses the result lists into one ranking.',
  formula: 'Rescores the results of the prefetch with a formula over their scores and payload fields.',
};

const isObject = (value: unknown): value is Json => typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns whether a value is a vector input: a point ID, a vector, or an inference object that the server embeds. */
export function isExample(value: unknown): boolean {
  if (Array.isArray(value)) return true;
  if (isObject(value)) return 'indices' in value || 'model' in value;
  return typeof value === 'number' || typeof value === 'bigint' || typeof value === 'string';
}

export function kindOf({ query }: QueryBody): QueryKind {
  if (query == null) return 'all';
  if (isExample(query)) return 'nearest';
  if (!isObject(query)) return 'other';
  const keys: [string, QueryKind][] = [
    ['nearest', 'nearest'], ['recommend', 'recommend'], ['discover', 'discover'], ['context', 'context'], ['relevance_feedback', 'feedback'],
    ['fusion', 'fusion'], ['rrf', 'fusion'], ['formula', 'formula'], ['order_by', 'order'], ['sample', 'sample'],
  ];
  return keys.find(([key]) => key in query)?.[1] ?? 'other';
}

/** Returns the `order_by` key of a query, if it has one. */
export function orderedBy(body: QueryBody | undefined): string | undefined {
  const order = body && isObject(body.query) ? body.query.order_by : undefined;
  return isObject(order) ? String(order.key) : typeof order === 'string' ? order : undefined;
}

export const prefetchesOf = ({ prefetch }: QueryBody): QueryBody[] => (prefetch == null ? [] : ((Array.isArray(prefetch) ? prefetch : [prefetch]) as QueryBody[]));

/** Merges changes into a body. A field that is set to `undefined` is removed. */
export function updateBody(body: QueryBody, change: Partial<QueryBody>): QueryBody {
  return Object.fromEntries(Object.entries({ ...body, ...change }).filter(([, value]) => value !== undefined)) as QueryBody;
}

export interface CollectionContext { vectors: readonly VectorKind[]; fields: readonly PayloadField[] }

const orderable = new Set<string | undefined>(['integer', 'float', 'datetime']);
export const orderFields = (fields: readonly PayloadField[]) => fields.filter(({ index }) => orderable.has(index));
const groupable = new Set(['keyword', 'integer', 'uuid']);
export const groupFields = (fields: readonly PayloadField[]) => fields.filter(({ type }) => groupable.has(type));

/** Switches a body to another query type. The example, the filter, the limit and the other options carry over. */
export function withKind(body: QueryBody, kind: QueryKind, { vectors, fields }: CollectionContext): QueryBody {
  const example = firstExample(body);
  const using = body.using ?? (vectors[0]?.name || undefined);
  const prefetchFor = (vector: VectorKind | undefined): QueryBody => ({ query: example ?? '', ...(vector && vector.name !== '' ? { using: vector.name } : {}), limit: 50 });
  const existing = prefetchesOf(body);
  const initialBodies: Record<QueryKind, Partial<QueryBody>> = {
    nearest: { query: example ?? '', prefetch: undefined, using },
    recommend: { query: { recommend: { positive: example === undefined ? [] : [example], negative: [] } }, prefetch: undefined, using },
    discover: { query: { discover: { target: example ?? '', context: [] } }, prefetch: undefined, using },
    context: { query: { context: [] }, prefetch: undefined, using },
    feedback: { query: { relevance_feedback: { target: example ?? '', feedback: [], strategy: { naive: { a: 1, b: 1, c: 0.5 } } } }, prefetch: undefined, using },
    fusion: { query: { fusion: 'rrf' }, prefetch: existing.length > 0 ? existing : vectors.length > 1 ? vectors.slice(0, 2).map(prefetchFor) : [prefetchFor(vectors[0]), prefetchFor(vectors[0])], using: undefined },
    formula: { query: initialFormula(fields), prefetch: existing.length > 0 ? existing : [prefetchFor(vectors[0])], using: undefined },
    order: { query: { order_by: orderFields(fields)[0]?.name ?? '' }, prefetch: undefined, using: undefined },
    sample: { query: { sample: 'random' }, prefetch: undefined, using: undefined },
    all: { query: undefined, prefetch: undefined, using: undefined },
    other: {},
  };
  return updateBody(body, initialBodies[kind]);
}

function initialFormula(fields: readonly PayloadField[]): Json {
  const numericField = fields.find(({ type, name }) => (type === 'integer' || type === 'float') && !name.includes('[]'));
  if (!numericField) return { formula: { sum: ['$score', 0] } };
  const largest = Math.max(1, ...numericField.examples.map((value) => Math.abs(Number(value)) || 0));
  return { formula: { sum: ['$score', { mult: [Number((0.2 / largest).toPrecision(1)), numericField.name] }] }, defaults: { [numericField.name]: 0 } };
}

/** Returns the main example of a query, so that it can carry over to another query type. */
export function firstExample(body: QueryBody): unknown {
  const { query } = body;
  if (isExample(query)) return query === '' ? undefined : query;
  if (isObject(query)) {
    const inner = (query.recommend ?? query.discover ?? query.relevance_feedback) as Json | undefined;
    const [pair] = Array.isArray(query.context) ? (query.context as Json[]) : [];
    const example = query.nearest ?? inner?.target ?? (inner?.positive as unknown[] | undefined)?.[0] ?? pair?.positive;
    if (example !== undefined && example !== '') return example;
  }
  return prefetchesOf(body).map(firstExample).find((example) => example !== undefined);
}

/** Parses typed input as a point ID, a JSON vector, or text for `model`. Quoted input is always text, even if it looks like an ID. */
export function parseExample(typed: string, model: string): unknown {
  const text = typed.trim();
  if (text === '') return '';
  const id = parsePointId(text);
  if (id !== undefined) return id;
  if (/^[[{]/.test(text)) {
    try {
      return parseJson(text);
    } catch {
      return { text, model };
    }
  }
  const [, quoted] = /^"(.*)"$/s.exec(text) ?? [];
  return { text: quoted ?? text, model };
}

export function exampleText(value: unknown): string {
  if (isObject(value) && typeof value.text === 'string') return parsePointId(value.text) === undefined ? value.text : `"${value.text}"`;
  if (typeof value === 'object' && value !== null) return JSON.stringify(value);
  return value == null ? '' : String(value);
}

export function describeExample(value: unknown, vector: VectorKind | undefined): string {
  if (value === '' || value == null) return '';
  if (Array.isArray(value)) return Array.isArray(value[0]) ? `Multivector of ${value.length} vectors` : `Vector with ${value.length} dimensions${vector?.size !== undefined && vector.size !== value.length ? ` (expected ${vector.size})` : ''}`;
  if (isObject(value)) return 'indices' in value ? 'Sparse vector' : 'Text';
  return `Point ${value}`;
}

export const bm25 = 'qdrant/bm25';

/** Returns whether all required inputs are filled in, including those of the prefetches. */
export function isReady(body: QueryBody): boolean {
  const query = body.query;
  if (query === '') return false;
  if (!prefetchesOf(body).every(isReady)) return false;
  if (!isObject(query)) return true;
  const target = (query.discover ?? query.relevance_feedback) as Json | undefined;
  const recommend = query.recommend as { positive?: unknown[]; negative?: unknown[] } | undefined;
  if (query.nearest === '' || target?.target === '' || query.order_by === '') return false;
  if (recommend && (recommend.positive ?? []).length + (recommend.negative ?? []).length === 0) return false;
  return !('model' in query) || query.model !== '';
}

export function searchRequest(collection: string, body: QueryBody): ApiRequest {
  const queryPath = path('collections', collection, 'points', 'query');
  return { method: 'POST', path: body.group_by === undefined ? queryPath : `${queryPath}/groups`, body };
}

/** Returns the same query with `exact: true` in every stage. */
export function exactBody(body: QueryBody): QueryBody {
  const prefetch = prefetchesOf(body).map(exactBody);
  return { ...body, ...(prefetch.length > 0 ? { prefetch } : {}), params: { ...body.params, exact: true } };
}

/** Returns whether recall can be measured, which requires an ungrouped query with at least one vector search. */
export function canMeasureRecall(body: QueryBody): boolean {
  if (body.group_by !== undefined) return false;
  return ['nearest', 'recommend', 'discover', 'context', 'feedback'].includes(kindOf(body)) || prefetchesOf(body).some(canMeasureRecall);
}
