// SPDX-License-Identifier: Apache-2.0
/** The fields of a payload, as far as indexes and a few points tell. */
import { jsonText } from '../api/json';
import type { CollectionInfo } from './info';

export type FieldType = 'keyword' | 'text' | 'integer' | 'float' | 'bool' | 'geo' | 'datetime' | 'uuid' | 'object';

export type Payload = Record<string, unknown>;

export interface PayloadField {
  /** A path as filters write it, such as `depends[].name`. */
  name: string;
  type: FieldType;
  index?: FieldType;
  /** Some of its values; short ones only. */
  examples: (string | number | boolean)[];
  /** Characters that its value takes in an average point that has it. */
  size: number;
  /** The part of the points that have it, as far as is known. */
  share: number;
}

const longest = 80;
const instant = /^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)?)?$/;
const uuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/i;

export function typeOf(value: unknown): FieldType | undefined {
  if (typeof value === 'string') return instant.test(value) ? 'datetime' : uuid.test(value) ? 'uuid' : value.length > longest ? 'text' : 'keyword';
  if (typeof value === 'bigint') return 'integer';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'float';
  if (typeof value === 'boolean') return 'bool';
  if (typeof value !== 'object' || value === null) return undefined;
  const { lon, lat } = value as Payload;
  return typeof lon === 'number' && typeof lat === 'number' ? 'geo' : 'object';
}

/** A type that takes all the values that were seen: 1 and 1.5 are numbers; a date and a word are words. */
function common(types: ReadonlySet<FieldType>): FieldType {
  const [first] = types;
  if (types.size === 1 && first) return first;
  if ([...types].every((type) => type === 'integer' || type === 'float')) return 'float';
  if (types.has('object')) return 'object';
  return types.has('text') ? 'text' : 'keyword';
}

interface Seen { types: Set<FieldType>; examples: Set<string | number | boolean>; size: number; points: number }

export function fieldsOf(payloads: readonly Payload[], schema: CollectionInfo['payload_schema'] = {}): PayloadField[] {
  const seen = new Map<string, Seen>();
  const look = (name: string, value: unknown, depth: number) => {
    const known = seen.get(name) ?? { types: new Set(), examples: new Set(), size: 0, points: 0 };
    seen.set(name, known);
    known.points++;
    known.size += jsonText(value)?.length ?? 0;
    for (const item of Array.isArray(value) ? value.slice(0, 20) : [value]) {
      const type = typeOf(item);
      if (type === undefined) continue;
      known.types.add(type);
      if (typeof item !== 'object' && typeof item !== 'bigint' && String(item).length <= longest && known.examples.size < 20) {
        known.examples.add(item as string | number | boolean);
      }
      if (type === 'object' && !Array.isArray(item) && depth < 4) {
        for (const [key, inner] of Object.entries(item as Payload)) look(`${name}${Array.isArray(value) ? '[]' : ''}.${quoted(key)}`, inner, depth + 1);
      }
    }
  };
  for (const payload of payloads) for (const [key, value] of Object.entries(payload)) look(quoted(key), value, 0);
  const found = [...seen].map(([name, { types, examples, size, points }]): PayloadField => {
    const index = schema[name]?.data_type as FieldType | undefined;
    return { name, type: index ?? common(types), index, examples: [...examples], size: size / points, share: Math.min(1, points / payloads.length) };
  });
  const rest = Object.entries(schema).filter(([name]) => !seen.has(name));
  return [...found, ...rest.map(([name, { data_type }]) => ({ name, type: data_type as FieldType, index: data_type as FieldType, examples: [], size: 0, share: 0 }))];
}

/** A key as a path has it: other characters than these stand between quotes. */
export function quoted(key: string): string {
  return /^[\w-]+$/.test(key) ? key : JSON.stringify(key);
}

/** What stands in a payload at a path. Lists on the way are gone through. */
export function valueAt(payload: unknown, name: string): unknown {
  if (typeof payload !== 'object' || payload === null) return undefined;
  if (Object.hasOwn(payload, name)) return (payload as Payload)[name];
  const [, rawKey, list, rest] = /^("(?:[^"\\]|\\.)*"|[^.[\]]+)(\[\])?(?:\.(.*))?$/s.exec(name) ?? [];
  if (rawKey === undefined) return undefined;
  const value = (payload as Payload)[rawKey.startsWith('"') ? (JSON.parse(rawKey) as string) : rawKey];
  if (rest === undefined) return value;
  return list && Array.isArray(value) ? value.map((item) => valueAt(item, rest)).filter((item) => item !== undefined) : valueAt(value, rest);
}

/** Fields that fit into a column, the most telling ones first. */
export function columnsOf(fields: readonly PayloadField[], count: number): string[] {
  const worth = (field: PayloadField) => {
    const isName = /^(name|title|label|headline|subject)$/i.test(field.name) ? 3 : 0;
    const isText = /^(summary|description|text|content|body|abstract)$/i.test(field.name) ? 1.5 : 0;
    return field.share + isName + isText + (field.index ? 0.4 : 0) + (field.examples.length > 1 ? 0.3 : 0) - (field.size > 300 && !isText ? 1 : 0);
  };
  return fields
    .filter((field) => field.type !== 'object' && !field.name.includes('[]') && !field.name.includes('.'))
    .sort((a, b) => worth(b) - worth(a))
    .slice(0, count)
    .map((field) => field.name);
}
