// SPDX-License-Identifier: Apache-2.0
/** Infers the payload fields of a collection from its payload indexes and a sample of points. */
import { jsonText } from '../api/json';
import type { CollectionInfo } from './info';

export type FieldType = 'keyword' | 'text' | 'integer' | 'float' | 'bool' | 'geo' | 'datetime' | 'uuid' | 'object';

export type Payload = Record<string, unknown>;

export interface PayloadField {
  /** The key path in filter syntax, such as `depends[].name`. */
  name: string;
  type: FieldType;
  index?: FieldType;
  /** A few short sample values. */
  examples: (string | number | boolean)[];
  /** The average length of the value in JSON characters, over the points that have the field. */
  size: number;
  /** The fraction of sampled points that have the field. */
  coverage: number;
}

const maxKeywordLength = 80;
const datetimePattern = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)?)?$/;
const uuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

export function inferType(value: unknown): FieldType | undefined {
  if (typeof value === 'string') return datetimePattern.test(value) ? 'datetime' : uuidPattern.test(value) ? 'uuid' : value.length > maxKeywordLength ? 'text' : 'keyword';
  if (typeof value === 'bigint') return 'integer';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'float';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value !== 'object' || value === null) return undefined;
  const { lon, lat } = value as Payload;
  return typeof lon === 'number' && typeof lat === 'number' ? 'geo' : 'object';
}

/** Returns a type that covers all observed types. For example, integer and float give float, and datetime and keyword give keyword. */
function commonType(types: ReadonlySet<FieldType>): FieldType {
  const [first] = types;
  if (types.size === 1 && first) return first;
  if ([...types].every((type) => type === 'integer' || type === 'float')) return 'float';
  if (types.has('object')) return 'object';
  return types.has('text') ? 'text' : 'keyword';
}

interface FieldStats { types: Set<FieldType>; examples: Set<string | number | boolean>; size: number; points: number }

export function inferFields(payloads: readonly Payload[], schema: CollectionInfo['payload_schema'] = {}): PayloadField[] {
  const statsByName = new Map<string, FieldStats>();
  const visit = (name: string, value: unknown, depth: number) => {
    const stats = statsByName.get(name) ?? { types: new Set(), examples: new Set(), size: 0, points: 0 };
    statsByName.set(name, stats);
    stats.points++;
    stats.size += jsonText(value)?.length ?? 0;
    for (const item of Array.isArray(value) ? value.slice(0, 20) : [value]) {
      const type = inferType(item);
      if (type === undefined) continue;
      stats.types.add(type);
      if (typeof item !== 'object' && typeof item !== 'bigint' && String(item).length <= maxKeywordLength && stats.examples.size < 20) {
        stats.examples.add(item as string | number | boolean);
      }
      if (type === 'object' && !Array.isArray(item) && depth < 4) {
        for (const [key, inner] of Object.entries(item as Payload)) visit(`${name}${Array.isArray(value) ? '[]' : ''}.${quoteKey(key)}`, inner, depth + 1);
      }
    }
  };
  for (const payload of payloads) for (const [key, value] of Object.entries(payload)) visit(quoteKey(key), value, 0);
  const sampled = [...statsByName].map(([name, { types, examples, size, points }]): PayloadField => {
    const index = schema[name]?.data_type as FieldType | undefined;
    return { name, type: index ?? commonType(types), index, examples: [...examples], size: size / points, coverage: Math.min(1, points / payloads.length) };
  });
  const indexedOnly = Object.entries(schema).filter(([name]) => !statsByName.has(name));
  return [...sampled, ...indexedOnly.map(([name, { data_type }]) => ({ name, type: data_type as FieldType, index: data_type as FieldType, examples: [], size: 0, coverage: 0 }))];
}

/** Formats a key for use in a path, quoting it if it contains special characters. */
export function quoteKey(key: string): string {
  return /^[\w-]+$/.test(key) ? key : JSON.stringify(key);
}

/** Returns the value at a key path. A `[]` segment maps the rest of the path over the array. */
export function valueAt(payload: unknown, name: string): unknown {
  if (typeof payload !== 'object' || payload === null) return undefined;
  if (Object.hasOwn(payload, name)) return (payload as Payload)[name];
  const [, rawKey, list, rest] = /^("(?:[^"\\]|\\.)*"|[^.[\]]+)(\[\])?(?:\.(.*))?$/s.exec(name) ?? [];
  if (rawKey === undefined) return undefined;
  const value = (payload as Payload)[rawKey.startsWith('"') ? (JSON.parse(rawKey) as string) : rawKey];
  if (rest === undefined) return value;
  return list && Array.isArray(value) ? value.map((item) => valueAt(item, rest)).filter((item) => item !== undefined) : valueAt(value, rest);
}

/** Picks the top-level fields to show as table columns by default, the most informative first. */
export function defaultColumns(fields: readonly PayloadField[], count: number): string[] {
  const score = (field: PayloadField) => {
    const isName = /^(name|title|label|headline|subject)$/i.test(field.name) ? 3 : 0;
    const isText = /^(summary|description|text|content|body|abstract)$/i.test(field.name) ? 1.5 : 0;
    return field.coverage + isName + isText + (field.index ? 0.4 : 0) + (field.examples.length > 1 ? 0.3 : 0) - (field.size > 300 && !isText ? 1 : 0);
  };
  return fields
    .filter((field) => field.type !== 'object' && !field.name.includes('[]') && !field.name.includes('.'))
    .sort((a, b) => score(b) - score(a))
    .slice(0, count)
    .map((field) => field.name);
}
