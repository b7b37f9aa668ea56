// SPDX-License-Identifier: Apache-2.0
/** Converts between a filter condition and its form state (the draft), which holds a key, an operator and the typed values. */
import type { FieldType } from '../fields';
import type { Condition } from './filter';

export type Operator = 'is' | 'except' | 'range' | 'text' | 'text_any' | 'phrase' | 'prefix' | 'substring' | 'near' | 'count' | 'empty' | 'null' | 'id' | 'vector';

export type Scalar = string | number | boolean | bigint;

export interface Draft {
  key: string;
  operator: Operator;
  /** The operands of `is`, `except` and `id`. */
  values: Scalar[];
  /** The operands of the other operators: a text, two bounds, or latitude, longitude and radius. */
  texts: [string, string, string];
}

const operators: { value: Operator; title: string; types: readonly FieldType[] }[] = [
  { value: 'is', title: 'is one of (match any)', types: ['keyword', 'uuid', 'integer', 'bool', 'text', 'object'] },
  { value: 'except', title: 'is none of (match except)', types: ['keyword', 'uuid', 'integer'] },
  { value: 'range', title: 'is between (range)', types: ['integer', 'float', 'datetime'] },
  { value: 'text', title: 'contains all words (match text)', types: ['text', 'keyword'] },
  { value: 'text_any', title: 'contains any word (match text_any)', types: ['text', 'keyword'] },
  { value: 'phrase', title: 'contains the phrase (match phrase)', types: ['text', 'keyword'] },
  { value: 'prefix', title: 'starts with (match prefix)', types: ['keyword'] },
  { value: 'substring', title: 'contains the substring (match substring)', types: ['keyword', 'text'] },
  { value: 'near', title: 'is within a radius (geo_radius)', types: ['geo'] },
  { value: 'count', title: 'has a number of values (values_count)', types: ['keyword', 'uuid', 'integer', 'float', 'text', 'object', 'geo', 'datetime'] },
  { value: 'empty', title: 'is empty or missing (is_empty)', types: ['keyword', 'uuid', 'integer', 'float', 'bool', 'text', 'object', 'geo', 'datetime'] },
  { value: 'null', title: 'is null (is_null)', types: ['keyword', 'uuid', 'integer', 'float', 'bool', 'text', 'object', 'geo', 'datetime'] },
];

/** Returns the operators that apply to a field type, with the most common one first. */
export function operatorsFor(type: FieldType): { value: Operator; title: string }[] {
  const applicable = operators.filter(({ types }) => types.includes(type));
  const first = { text: 'text', float: 'range', datetime: 'range', geo: 'near' }[type as string] ?? 'is';
  return applicable.sort((a, b) => Number(b.value === first) - Number(a.value === first));
}

export const emptyDraft = (key: string, type: FieldType): Draft => ({ key, operator: operatorsFor(type)[0]?.value ?? 'is', values: [], texts: ['', '', ''] });

/** Parses a range bound. A numeric text becomes a number, and any other text, such as a date, stays a string. */
const parseBound = (text: string): string | number | undefined => (text.trim() === '' ? undefined : Number.isNaN(Number(text)) ? text.trim() : Number(text));
const text = (value: unknown) => (value == null ? '' : String(value));

/** Returns `undefined` while the draft is incomplete. */
export function toCondition({ key, operator, values, texts }: Draft): Condition | undefined {
  const [first, second, third] = texts;
  const range = { ...(parseBound(first) === undefined ? {} : { gte: parseBound(first) }), ...(parseBound(second) === undefined ? {} : { lte: parseBound(second) }) };
  const hasBound = Object.keys(range).length > 0;
  switch (operator) {
    case 'is':
      return values.length === 0 ? undefined : { key, match: values.length === 1 ? { value: values[0] } : { any: values } };
    case 'except':
      return values.length === 0 ? undefined : { key, match: { except: values } };
    case 'id':
      return values.length === 0 ? undefined : { has_id: values };
    case 'range':
      return hasBound ? { key, range } : undefined;
    case 'count':
      return hasBound ? { key, values_count: range } : undefined;
    case 'near': {
      const [lat, lon, radius] = [first, second, third].map(Number) as [number, number, number];
      const isComplete = texts.every((part) => part.trim() !== '' && Number.isFinite(Number(part)));
      return isComplete ? { key, geo_radius: { center: { lat, lon }, radius } } : undefined;
    }
    case 'empty':
      return { is_empty: { key } };
    case 'null':
      return { is_null: { key } };
    case 'vector':
      return { has_vector: key };
    default:
      return first === '' ? undefined : { key, match: { [operator]: first } };
  }
}

/** Returns the draft for a condition, or `undefined` if the form cannot represent the condition. */
export function toDraft(condition: Condition): Draft | undefined {
  const draft = (key: unknown, operator: Operator, values: Scalar[] = [], ...texts: unknown[]): Draft => ({
    key: String(key), operator, values, texts: [text(texts[0]), text(texts[1]), text(texts[2])],
  });
  const { key, match, range, geo_radius: near, values_count: count, is_empty: empty, is_null: isNull, has_id: ids, has_vector: vector, ...unknownKeys } = condition as Record<string, Record<string, unknown> | undefined>;
  const hasSingleTest = [match, range, near, count, empty, isNull, ids, vector].filter((part) => part != null).length === 1;
  if (!hasSingleTest || Object.keys(unknownKeys).length > 0) return undefined;
  const rangeDraft = (bounds: Record<string, unknown>, operator: Operator) =>
    Object.keys(bounds).every((name) => name === 'gte' || name === 'lte' || bounds[name] == null) ? draft(key, operator, [], bounds.gte, bounds.lte) : undefined;
  if (match) {
    const [kind = '', ...others] = Object.keys(match);
    if (others.length > 0) return undefined;
    if (kind === 'value') return draft(key, 'is', [match.value as Scalar]);
    if (kind === 'any') return draft(key, 'is', match.any as Scalar[]);
    if (kind === 'except') return draft(key, 'except', match.except as Scalar[]);
    return operators.some(({ value }) => value === kind) ? draft(key, kind as Operator, [], match[kind]) : undefined;
  }
  if (range) return rangeDraft(range, 'range');
  if (count) return rangeDraft(count, 'count');
  if (near) {
    const { lat, lon } = (near.center ?? {}) as Record<string, unknown>;
    return draft(key, 'near', [], lat, lon, near.radius);
  }
  if (ids) return draft('', 'id', ids as unknown as Scalar[]);
  if (vector !== undefined) return draft(vector, 'vector');
  if (typeof empty === 'object') return draft(empty.key, 'empty');
  if (typeof isNull === 'object') return draft(isNull.key, 'null');
  return undefined;
}

/** Parses a typed value according to the field type. For example, 12 is a number for an integer field and a string for a keyword field. */
export function parseScalar(typed: string, type: FieldType): Scalar {
  if (type === 'bool') return typed === 'true';
  if (type !== 'integer' && type !== 'float') return typed;
  if (typed.trim() === '' || Number.isNaN(Number(typed))) return typed;
  return /^\s*-?\d+\s*$/.test(typed) && !Number.isSafeInteger(Number(typed)) ? BigInt(typed) : Number(typed);
}
