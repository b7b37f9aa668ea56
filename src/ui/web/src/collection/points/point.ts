// SPDX-License-Identifier: Apache-2.0
import type { VectorKind } from '../info';
import type { Payload } from '../fields';

export type PointId = number | bigint | string;

export interface SparseVector { indices: number[]; values: number[] }
export type Vector = number[] | number[][] | SparseVector;

export interface Point {
  id: PointId;
  payload?: Payload | null;
  /** One without a name, or several by name. */
  vector?: Vector | Record<string, Vector> | null;
  shard_key?: string | number;
}

const isVector = (value: unknown): value is Vector => Array.isArray(value) || (typeof value === 'object' && value !== null && Array.isArray((value as SparseVector).indices) && Array.isArray((value as SparseVector).values));

export function vectorsOf({ vector }: Point): [string, Vector][] {
  if (vector == null) return [];
  return isVector(vector) ? [['', vector]] : Object.entries(vector);
}

/** What the text of an id stands for: digits are a number. */
export function readId(text: string): PointId | undefined {
  const typed = text.trim();
  if (/^\d+$/.test(typed)) return Number.isSafeInteger(Number(typed)) ? Number(typed) : BigInt(typed);
  return /^[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}$/i.test(typed) ? typed : undefined;
}

const short = (value: number) => Number(value.toPrecision(3));

/** The first numbers of a vector, and how many there are. */
export function vectorWords(vector: Vector): string {
  if (!Array.isArray(vector)) {
    const pairs = vector.indices.slice(0, 3).map((index, place) => `${index}: ${short(vector.values[place] ?? 0)}`);
    return `${pairs.join(', ')}${vector.indices.length > 3 ? ', …' : ''} (${vector.indices.length} non-zero values)`;
  }
  if (Array.isArray(vector[0])) return `${vector.length} vectors of ${vector[0].length} dimensions`;
  const numbers = vector as number[];
  return `${numbers.slice(0, 4).map(short).join(', ')}${numbers.length > 4 ? `, … (${numbers.length} dimensions)` : ''}`;
}

/** A point to begin with when somebody writes one by hand. */
export function examplePoint(kinds: readonly VectorKind[], payload: Payload): Point {
  const row = (size = 1) => Array.from({ length: size }, () => Number((Math.random() * 2 - 1).toFixed(2)));
  const value = (kind: VectorKind): unknown => {
    if (kind.isForWords) return { text: 'text to index with BM25', model: 'qdrant/bm25' };
    if (kind.isSparse) return { indices: [1, 7], values: [0.5, 1] };
    return kind.isMulti ? [row(kind.size), row(kind.size)] : row(kind.size);
  };
  const [only] = kinds;
  const vector = kinds.length === 1 && only?.name === '' ? value(only) : Object.fromEntries(kinds.map((kind) => [kind.name, value(kind)]));
  return { id: Date.now(), payload, vector: vector as Point['vector'] };
}

/** Points as people paste them: one, a list, the body of a request, or one a line. */
export function pointsBody(read: (text: string) => unknown, text: string): unknown {
  let found: unknown;
  try {
    found = read(text);
  } catch (error) {
    const lines = text.split('\n').filter((line) => line.trim() !== '');
    if (lines.length < 2 || !lines.every((line) => /^\s*\{.*\}\s*,?\s*$/.test(line))) throw error;
    found = lines.map((line, index) => {
      try {
        return read(line.replace(/,\s*$/, ''));
      } catch {
        throw new Error(`Line ${index + 1} is not valid JSON.`);
      }
    });
  }
  if (Array.isArray(found)) return { points: found };
  if (typeof found !== 'object' || found === null) throw new Error('A point must be a JSON object with an id, a vector and a payload.');
  return 'points' in found || 'batch' in found ? found : { points: [found] };
}
