// SPDX-License-Identifier: Apache-2.0
import type { VectorKind } from '../info';
import type { Payload } from '../fields';

export type PointId = number | bigint | string;

export interface SparseVector { indices: number[]; values: number[] }
export type Vector = number[] | number[][] | SparseVector;

export interface Point {
  id: PointId;
  payload?: Payload | null;
  /** The default vector, or a map of named vectors. */
  vector?: Vector | Record<string, Vector> | null;
  shard_key?: string | number;
}

const isVector = (value: unknown): value is Vector => Array.isArray(value) || (typeof value === 'object' && value !== null && Array.isArray((value as SparseVector).indices) && Array.isArray((value as SparseVector).values));

export function vectorsOf({ vector }: Point): [string, Vector][] {
  if (vector == null) return [];
  return isVector(vector) ? [['', vector]] : Object.entries(vector);
}

/** Parses an unsigned integer or a UUID. Returns `undefined` for any other text. */
export function parsePointId(text: string): PointId | undefined {
  const typed = text.trim();
  if (/^\d+$/.test(typed)) return Number.isSafeInteger(Number(typed)) ? Number(typed) : BigInt(typed);
  return /^[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}$/i.test(typed) ? typed : undefined;
}

const rounded = (value: number) => Number(value.toPrecision(3));

/** Summarizes a vector by its first values and its size. */
export function describeVector(vector: Vector): string {
  if (!Array.isArray(vector)) {
    const pairs = vector.indices.slice(0, 3).map((index, position) => `${index}: ${rounded(vector.values[position] ?? 0)}`);
    return `${pairs.join(', ')}${vector.indices.length > 3 ? ', …' : ''} (${vector.indices.length} non-zero values)`;
  }
  if (Array.isArray(vector[0])) return `${vector.length} vectors of ${vector[0].length} dimensions`;
  const values = vector as number[];
  return `${values.slice(0, 4).map(rounded).join(', ')}${values.length > 4 ? `, … (${values.length} dimensions)` : ''}`;
}

/** Builds a valid point that prefills the "Add points" dialog. */
export function examplePoint(kinds: readonly VectorKind[], payload: Payload): Point {
  const randomVector = (size = 1) => Array.from({ length: size }, () => Number((Math.random() * 2 - 1).toFixed(2)));
  const value = (kind: VectorKind): unknown => {
    if (kind.isBm25) return { text: 'text to index with BM25', model: 'qdrant/bm25' };
    if (kind.isSparse) return { indices: [1, 7], values: [0.5, 1] };
    return kind.isMulti ? [randomVector(kind.size), randomVector(kind.size)] : randomVector(kind.size);
  };
  const [only] = kinds;
  const vector = kinds.length === 1 && only?.name === '' ? value(only) : Object.fromEntries(kinds.map((kind) => [kind.name, value(kind)]));
  return { id: Date.now(), payload, vector: vector as Point['vector'] };
}

/** Builds an upsert body from a single point, an array of points, a complete request body, or JSON Lines. */
export function pointsBody(parse: (text: string) => unknown, text: string): unknown {
  let parsed: unknown;
  try {
    parsed = parse(text);
  } catch (error) {
    const lines = text.split('\n').filter((line) => line.trim() !== '');
    if (lines.length < 2 || !lines.every((line) => /^\s*\{.*\}\s*,?\s*$/.test(line))) throw error;
    parsed = lines.map((line, index) => {
      try {
        return parse(line.replace(/,\s*$/, ''));
      } catch {
        throw new Error(`Line ${index + 1} is not valid JSON.`);
      }
    });
  }
  if (Array.isArray(parsed)) return { points: parsed };
  if (typeof parsed !== 'object' || parsed === null) throw new Error('A point must be a JSON object with an id, a vector and a payload.');
  return 'points' in parsed || 'batch' in parsed ? parsed : { points: [parsed] };
}
