// SPDX-License-Identifier: Apache-2.0
/** Vectors with fewer numbers, by principal components: the directions in which the points differ most. */

/** Rows below each other in one array. */
export interface Matrix { data: Float32Array; rows: number; columns: number }

export const rowOf = ({ data, columns }: Matrix, row: number) => data.subarray(row * columns, (row + 1) * columns);

/** The same sequence each time, so that a picture looks the same tomorrow. */
export function randomNumbers(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

const learnedFrom = 2000;
const rounds = 6;

/** `count` components, the strongest first. They are learned from some of the points, and hold for all. */
export function principalComponents(points: Matrix, count: number): Matrix {
  const { rows, columns } = points;
  const mean = new Float32Array(columns);
  const step = Math.max(1, Math.floor(rows / learnedFrom));
  const learned: number[] = [];
  for (let row = 0; row < rows; row += step) learned.push(row);
  for (const row of learned) addTo(mean, rowOf(points, row), 1 / learned.length);

  const wanted = Math.min(count, columns, rows);
  const random = randomNumbers(7);
  let basis = Array.from({ length: wanted }, () => Float32Array.from({ length: columns }, () => random() - 0.5));
  makeOrthogonal(basis);
  const centred = new Float32Array(columns);
  // Each round multiplies the directions by the covariance; the strongest ones win.
  for (let round = 0; round < rounds; round++) {
    const next = basis.map(() => new Float32Array(columns));
    for (const row of learned) {
      centre(centred, rowOf(points, row), mean);
      basis.forEach((direction, place) => addTo(next[place] as Float32Array, centred, dot(direction, centred)));
    }
    basis = next;
    makeOrthogonal(basis);
  }
  const reduced: Matrix = { data: new Float32Array(rows * wanted), rows, columns: wanted };
  for (let row = 0; row < rows; row++) {
    centre(centred, rowOf(points, row), mean);
    basis.forEach((direction, place) => {
      reduced.data[row * wanted + place] = dot(direction, centred);
    });
  }
  return reduced;
}

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let at = 0; at < a.length; at++) sum += (a[at] as number) * (b[at] as number);
  return sum;
}

function addTo(to: Float32Array, from: Float32Array, factor: number): void {
  for (let at = 0; at < to.length; at++) to[at] = (to[at] as number) + factor * (from[at] as number);
}

function centre(to: Float32Array, from: Float32Array, mean: Float32Array): void {
  for (let at = 0; at < to.length; at++) to[at] = (from[at] as number) - (mean[at] as number);
}

/** By Gram and Schmidt, the first direction as it is. */
function makeOrthogonal(basis: Float32Array[]): void {
  basis.forEach((direction, place) => {
    for (const earlier of basis.slice(0, place)) addTo(direction, earlier, -dot(earlier, direction));
    const length = Math.sqrt(dot(direction, direction));
    if (length > 1e-12) for (let at = 0; at < direction.length; at++) direction[at] = (direction[at] as number) / length;
  });
}

export interface Neighbours { indices: number[][]; distances: number[][] }

/** The nearest points of each, itself first, by comparing each pair once. `tell` hears how far it is. */
export function nearestNeighbours(points: Matrix, count: number, tell: (share: number) => void): Neighbours {
  const { data, rows, columns } = points;
  const squares = new Float32Array(rows);
  for (let row = 0; row < rows; row++) squares[row] = dot(rowOf(points, row), rowOf(points, row));
  // The lists of all points one after the other, each with its nearest first.
  const distances = new Float32Array(rows * count).fill(Infinity);
  const indices = new Int32Array(rows * count);
  for (let row = 0; row < rows; row++) {
    distances[row * count] = -1; // itself, whatever rounding says
    indices[row * count] = row;
  }
  const insert = (row: number, other: number, distance: number) => {
    let place = (row + 1) * count - 1;
    while ((distances[place - 1] as number) > distance) {
      distances[place] = distances[place - 1] as number;
      indices[place] = indices[place - 1] as number;
      place--;
    }
    distances[place] = distance;
    indices[place] = other;
  };
  for (let row = 0; row < rows; row++) {
    // The later a row, the fewer it is compared with.
    if (row % 200 === 0) tell(1 - (1 - row / rows) ** 2);
    const begin = row * columns;
    const square = squares[row] as number;
    for (let other = row + 1; other < rows; other++) {
      let product = 0;
      const from = other * columns;
      for (let at = 0; at < columns; at++) product += (data[begin + at] as number) * (data[from + at] as number);
      const distance = Math.max(0, square + (squares[other] as number) - 2 * product);
      if (distance < (distances[(row + 1) * count - 1] as number)) insert(row, other, distance);
      if (distance < (distances[(other + 1) * count - 1] as number)) insert(other, row, distance);
    }
  }
  const listOf = (row: number) => [row * count, (row + 1) * count] as const;
  const all = Array.from({ length: rows }, (_, row) => row);
  return {
    indices: all.map((row) => Array.from(indices.subarray(...listOf(row)))),
    distances: all.map((row) => Array.from(distances.subarray(...listOf(row)), (distance) => Math.sqrt(Math.max(0, distance)))),
  };
}

const sparseColumns = 256;

/** All kinds of vectors as rows of one length: several vectors of a point by their mean, sparse ones folded together by lot. */
export function writeRow(vector: unknown, to: Float32Array): void {
  if (Array.isArray(vector)) {
    const many = Array.isArray(vector[0]) ? (vector as number[][]) : [vector as number[]];
    for (const one of many) for (let at = 0; at < to.length; at++) to[at] = (to[at] as number) + (one[at] ?? 0) / many.length;
    return;
  }
  const { indices, values } = vector as { indices: number[]; values: number[] };
  const length = Math.sqrt(values.reduce((sum, value) => sum + value * value, 0)) || 1;
  indices.forEach((index, place) => {
    const mixed = Math.imul(index ^ (index >>> 16), 0x45d9f3b) >>> 0;
    const column = mixed % to.length;
    to[column] = (to[column] as number) + ((mixed & 0x10000 ? 1 : -1) * (values[place] ?? 0)) / length;
  });
}

export function columnsOfVector(vector: unknown): number {
  if (!Array.isArray(vector)) return sparseColumns;
  return Array.isArray(vector[0]) ? vector[0].length : vector.length;
}
