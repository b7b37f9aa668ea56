// SPDX-License-Identifier: Apache-2.0
/** Functions that edit and describe filters in the API's JSON form. Edits preserve the parts of a filter that the UI does not understand. */
import { jsonText, parseJson } from '../../api/json';

export type Clause = 'must' | 'should' | 'must_not';
export type Condition = Record<string, unknown>;
export type Filter = Record<string, unknown>;

export const clauses: readonly Clause[] = ['must', 'should', 'must_not'];

export function conditionsOf(filter: Filter, clause: Clause): Condition[] {
  const value = filter[clause];
  if (value == null) return [];
  return (Array.isArray(value) ? value : [value]) as Condition[];
}

/** Replaces the conditions of a clause, and removes the clause if none are left. */
export function withConditions(filter: Filter, clause: Clause, conditions: readonly Condition[]): Filter {
  const rest = Object.fromEntries(Object.entries(filter).filter(([key]) => key !== clause));
  return conditions.length === 0 ? rest : { ...rest, [clause]: conditions };
}

export const isEmptyFilter = (filter: Filter | undefined) => filter === undefined || Object.keys(filter).length === 0;

export function addCondition(filter: Filter, condition: Condition, clause: Clause = 'must'): Filter {
  const existing = conditionsOf(filter, clause);
  if (existing.some((other) => jsonText(other) === jsonText(condition))) return filter;
  return withConditions(filter, clause, [...existing, condition]);
}

/** Parses a filter from JSON. Returns `undefined` unless the text is a non-empty JSON object. */
export function parseFilter(text: string): Filter | undefined {
  if (text === '') return undefined;
  try {
    const value = parseJson(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value) && !isEmptyFilter(value as Filter) ? (value as Filter) : undefined;
  } catch {
    return undefined;
  }
}

export const filterText = (filter: Filter | undefined) => (isEmptyFilter(filter) ? '' : jsonText(filter));

/** Builds the condition for the "Filter by this value" buttons. Returns `undefined` for values that the API cannot match. */
export function equalityCondition(key: string, value: unknown): Condition | undefined {
  if (typeof value === 'string' || typeof value === 'boolean' || typeof value === 'bigint') return { key, match: { value } };
  if (typeof value === 'number') return Number.isInteger(value) ? { key, match: { value } } : { key, range: { gte: value, lte: value } };
  return value === null ? { is_null: { key } } : undefined;
}

export type GroupKind = 'filter' | 'nested';

export function groupOf(condition: Condition): { kind: GroupKind; key?: string; filter: Filter } | undefined {
  if (clauses.some((clause) => clause in condition)) return { kind: 'filter', filter: condition };
  const nested = condition.nested as { key: string; filter: Filter } | undefined;
  return nested ? { kind: 'nested', key: nested.key, filter: nested.filter } : undefined;
}

const formatValue = (value: unknown) => (typeof value === 'string' ? (value === '' ? '“”' : value) : jsonText(value));
const formatList = (values: unknown) => (Array.isArray(values) ? values.map(formatValue).join(', ') : formatValue(values));

const bounds = [['gte', '≥'], ['gt', '>'], ['lte', '≤'], ['lt', '<']] as const;
const describeRange = (range: Record<string, unknown>) => bounds.filter(([name]) => range[name] != null).map(([name, sign]) => `${sign} ${formatValue(range[name])}`).join(' and ');

const matchDescriptions: Record<string, (value: unknown) => string> = {
  value: (value) => `is ${formatValue(value)}`,
  any: (value) => `is ${formatList(value)}`,
  except: (value) => `is not ${formatList(value)}`,
  text: (value) => `contains all words of “${value}”`,
  text_any: (value) => `contains any word of “${value}”`,
  phrase: (value) => `contains the phrase “${value}”`,
  prefix: (value) => `starts with ${formatValue(value)}`,
  substring: (value) => `contains ${formatValue(value)}`,
};

/** Describes a condition in English, as a subject (usually the key) and a predicate. */
export function describeCondition(condition: Condition): [string, string] {
  const { key, match, range, geo_radius: radius, geo_bounding_box: box, geo_polygon: polygon, values_count: count } = condition as Record<string, Record<string, unknown> | undefined>;
  const name = typeof condition.key === 'string' ? condition.key : '';
  if (match) {
    const [kind = ''] = Object.keys(match);
    return [name, matchDescriptions[kind]?.(match[kind]) ?? jsonText(match)];
  }
  if (range) return [name, describeRange(range)];
  if (radius) return [name, `is within ${formatValue(radius.radius)} m of ${formatList(Object.values((radius.center ?? {}) as object))}`];
  if (box) return [name, 'is within a bounding box'];
  if (polygon) return [name, 'is within a polygon'];
  if (count) return [name, `has ${describeRange(count)} values`];
  if (key && condition.is_empty != null) return [name, condition.is_empty ? 'is empty' : 'is not empty'];
  if (key && condition.is_null != null) return [name, condition.is_null ? 'is null' : 'is not null'];
  if (condition.is_empty) return [(condition.is_empty as { key: string }).key, 'is empty'];
  if (condition.is_null) return [(condition.is_null as { key: string }).key, 'is null'];
  if (condition.has_id) return ['id', `is ${formatList(condition.has_id)}`];
  if (condition.has_vector !== undefined) return [`vector ${formatValue(condition.has_vector)}`, 'is present'];
  return ['', jsonText(condition)];
}
