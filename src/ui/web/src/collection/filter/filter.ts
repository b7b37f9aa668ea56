// SPDX-License-Identifier: Apache-2.0
/** Filters as the API has them, in words and as parts that can be changed one by one. Nothing that a filter says is lost on the way. */
import { jsonText, parseJson } from '../../api/json';

export type Clause = 'must' | 'should' | 'must_not';
export type Condition = Record<string, unknown>;
export type Filter = Record<string, unknown>;

export const clauses: readonly Clause[] = ['must', 'should', 'must_not'];

export function conditionsOf(filter: Filter, clause: Clause): Condition[] {
  const found = filter[clause];
  if (found == null) return [];
  return (Array.isArray(found) ? found : [found]) as Condition[];
}

/** Without the clause where nothing is left of it. */
export function withConditions(filter: Filter, clause: Clause, conditions: readonly Condition[]): Filter {
  const rest = Object.fromEntries(Object.entries(filter).filter(([key]) => key !== clause));
  return conditions.length === 0 ? rest : { ...rest, [clause]: conditions };
}

export const isNothing = (filter: Filter | undefined) => filter === undefined || Object.keys(filter).length === 0;

export function add(filter: Filter, condition: Condition, clause: Clause = 'must'): Filter {
  const known = conditionsOf(filter, clause);
  if (known.some((other) => jsonText(other) === jsonText(condition))) return filter;
  return withConditions(filter, clause, [...known, condition]);
}

/** The text of an address; `undefined` for none, and for one that is no filter. */
export function readFilter(text: string): Filter | undefined {
  if (text === '') return undefined;
  try {
    const found = parseJson(text);
    return typeof found === 'object' && found !== null && !Array.isArray(found) && !isNothing(found as Filter) ? (found as Filter) : undefined;
  } catch {
    return undefined;
  }
}

export const filterText = (filter: Filter | undefined) => (isNothing(filter) ? '' : jsonText(filter));

/** "Filter by this value", from anywhere a value is shown. `undefined` where the API has no such condition. */
export function sameValue(key: string, value: unknown): Condition | undefined {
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

const shown = (value: unknown) => (typeof value === 'string' ? (value === '' ? '“”' : value) : jsonText(value));
const list = (values: unknown) => (Array.isArray(values) ? values.map(shown).join(', ') : shown(values));

const bounds = [['gte', '≥'], ['gt', '>'], ['lte', '≤'], ['lt', '<']] as const;
const rangeWords = (range: Record<string, unknown>) => bounds.filter(([name]) => range[name] != null).map(([name, sign]) => `${sign} ${shown(range[name])}`).join(' and ');

const matchWords: Record<string, (value: unknown) => string> = {
  value: (value) => `is ${shown(value)}`,
  any: (value) => `is ${list(value)}`,
  except: (value) => `is not ${list(value)}`,
  text: (value) => `contains all words of “${value}”`,
  text_any: (value) => `contains any word of “${value}”`,
  phrase: (value) => `contains the phrase “${value}”`,
  prefix: (value) => `starts with ${shown(value)}`,
  substring: (value) => `contains ${shown(value)}`,
};

/** A condition as one would say it, in two parts: of what, and which. */
export function conditionWords(condition: Condition): [string, string] {
  const { key, match, range, geo_radius: radius, geo_bounding_box: box, geo_polygon: polygon, values_count: count } = condition as Record<string, Record<string, unknown> | undefined>;
  const name = typeof condition.key === 'string' ? condition.key : '';
  if (match) {
    const [kind = ''] = Object.keys(match);
    return [name, matchWords[kind]?.(match[kind]) ?? jsonText(match)];
  }
  if (range) return [name, rangeWords(range)];
  if (radius) return [name, `is within ${shown(radius.radius)} m of ${list(Object.values((radius.center ?? {}) as object))}`];
  if (box) return [name, 'is within a bounding box'];
  if (polygon) return [name, 'is within a polygon'];
  if (count) return [name, `has ${rangeWords(count)} values`];
  if (key && condition.is_empty != null) return [name, condition.is_empty ? 'is empty' : 'is not empty'];
  if (key && condition.is_null != null) return [name, condition.is_null ? 'is null' : 'is not null'];
  if (condition.is_empty) return [(condition.is_empty as { key: string }).key, 'is empty'];
  if (condition.is_null) return [(condition.is_null as { key: string }).key, 'is null'];
  if (condition.has_id) return ['id', `is ${list(condition.has_id)}`];
  if (condition.has_vector !== undefined) return [`vector ${shown(condition.has_vector)}`, 'is present'];
  return ['', jsonText(condition)];
}
