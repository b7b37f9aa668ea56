// SPDX-License-Identifier: Apache-2.0
/** Vectors with fewer numbers, by principal components: the directions in which the points differ most. */

/** Rows below each other in one array. */
export interface Matrix { data: Float32Array; rows: number; columns: number }

export const rowOf = ({ data, columns }: Matrix, row: number) => data.subarray(row * columns, (row + 1) * columns);

/** The same sequence each time, so that a picture looks the same tomorrow. */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let hash = Math.imul(state ^ (state >>> 15), 1 | state);
    hash = (hash + Math.imul(hash ^ (hash >>> 7), 61 | hash)) ^ hash;
    return ((hash ^ (hash >>> 14)) >>> 0) / 2 ** 32;
  };
}

const trainingSampleSize = 2000;
const iterations = 6;

/** `count` components, the strongest first. They are learned from some of the points, and hold for all. */
export function principalComponents(points: Matrix, count: number): Matrix {
  const { rows, columns } = points;
  const mean = new Float32Array(columns);
  const step = Math.max(1, Math.floor(rows / trainingSampleSize));
  const trainingRows: number[] = [];
  for (let row = 0; row < rows; row += step) trainingRows.push(row);
  for (const row of trainingRows) addTo(mean, rowOf(points, row), 1 / trainingRows.length);

  const componentCount = Math.min(count, columns, rows);
  const random = seededRandom(7);
  let basis = Array.from({ length: componentCount }, () => Float32Array.from({ length: columns }, () => random() - 0.5));
  orthonormalize(basis);
  const centred = new Float32Array(columns);
  // Each round multiplies the directions by the covariance; the strongest ones win.
  for (let iteration = 0; iteration < iterations; iteration++) {
    const next = basis.map(() => new Float32Array(columns));
    for (const row of trainingRows) {
      centre(centred, rowOf(points, row), mean);
      basis.forEach((direction, index) => addTo(next[index] as Float32Array, centred, dot(direction, centred)));
    }
    basis = next;
    orthonormalize(basis);
  }
  const reduced: Matrix = { data: new Float32Array(rows * componentCount), rows, columns: componentCount };
  for (let row = 0; row < rows; row++) {
    centre(centred, rowOf(points, row), mean);
    basis.forEach((direction, index) => {
      reduced.data[row * componentCount + index] = dot(direction, centred);
    });
  }
  return reduced;
}

function dot(a: Float32Array, b: Float32Array): number {
  let sum = 0;
  for (let index = 0; index < a.length; index++) sum += (a[index] as number) * (b[index] as number);
  return sum;
}

function addTo(to: Float32Array, from: Float32Array, factor: number): void {
  for (let index = 0; index < to.length; index++) to[index] = (to[index] as number) + factor * (from[index] as number);
}

function centre(to: Float32Array, from: Float32Array, mean: Float32Array): void {
  for (let index = 0; index < to.length; index++) to[index] = (from[index] as number) - (mean[index] as number);
}

/** By Gram and Schmidt, the first direction as it is. */
function orthonormalize(basis: Float32Array[]): void {
  basis.forEach((direction, index) => {
    for (const earlier of basis.slice(0, index)) addTo(direction, earlier, -dot(earlier, direction));
    const length = Math.sqrt(dot(direction, direction));
    if (length > 1e-12) for (let index = 0; index < direction.length; index++) direction[index] = (direction[index] as number) / length;
  });
}

export interface Neighbours { indices: number[][]; distances: number[][] }

/** The nearest points of each, itself first, by comparing each pair once. `tell` hears how far it is. */
export function nearestNeighbours(points: Matrix, count: number, onProgress: (fraction: number) => void): Neighbours {
  const { data, rows, columns } = points;
  const squaredNorms = new Float32Array(rows);
  for (let row = 0; row < rows; row++) squaredNorms[row] = dot(rowOf(points, row), rowOf(points, row));
  // The lists of all points one after the other, each with its nearest first.
  const distances = new Float32Array(rows * count).fill(Infinity);
  const indices = new Int32Array(rows * count);
  for (let row = 0; row < rows; row++) {
    distances[row * count] = -1; // itself, whatever rounding says
    indices[row * count] = row;
  }
  const insert = (row: number, other: number, distance: number) => {
    let slot = (row + 1) * count - 1;
    while ((distances[slot - 1] as number) > distance) {
      distances[slot] = distances[slot - 1] as number;
      indices[slot] = indices[slot - 1] as number;
      slot--;
    }
    distances[slot] = distance;
    indices[slot] = other;
  };
  for (let row = 0; row < rows; row++) {
    // The later a row, the fewer it is compared with.
    if (row % 200 === 0) onProgress(1 - (1 - row / rows) ** 2);
    const rowStart = row * columns;
    const squaredNorm = squaredNorms[row] as number;
    for (let other = row + 1; other < rows; other++) {
      let product = 0;
      const otherStart = other * columns;
      for (let index = 0; index < columns; index++) product += (data[rowStart + index] as number) * (data[otherStart + index] as number);
      const distance = Math.max(0, squaredNorm + (squaredNorms[other] as number) - 2 * product);
      if (distance < (distances[(row + 1) * count - 1] as number)) insert(row, other, distance);
      if (distance < (distances[(other + 1) * count - 1] as number)) insert(other, row, distance);
    }
  }
  const rangeOf = (row: number) => [row * count, (row + 1) * count] as const;
  const rowIndexes = Array.from({ length: rows }, (_, row) => row);
  return {
    indices: rowIndexes.map((row) => Array.from(indices.subarray(...rangeOf(row)))),
    distances: rowIndexes.map((row) => Array.from(distances.subarray(...rangeOf(row)), (distance) => Math.sqrt(Math.max(0, distance)))),
  };
}

const sparseDimensions = 256;

/** All kinds of vectors as rows of one length: several vectors of a point by their mean, sparse ones folded together by lot. */
export function writeRow(vector: unknown, to: Float32Array): void {
  if (Array.isArray(vector)) {
    const vectors = Array.isArray(vector[0]) ? (vector as number[][]) : [vector as number[]];
    for (const member of vectors) for (let index = 0; index < to.length; index++) to[index] = (to[index] as number) + (member[index] ?? 0) / vectors.length;
    return;
  }
  const { indices, values } = vector as { indices: number[]; values: number[] };
  const length = Math.sqrt(values.reduce((sum, value) => sum + value * value, 0)) || 1;
  indices.forEach((index, position) => {
    const hash = Math.imul(index ^ (index >>> 16), 0x45d9f3b) >>> 0;
    const column = hash % to.length;
    to[column] = (to[column] as number) + ((hash & 0x10000 ? 1 : -1) * (values[position] ?? 0)) / length;
  });
}

export function dimensionsOf(vector: unknown): number {
  if (!Array.isArray(vector)) return sparseDimensions;
  return Array.isArray(vector[0]) ? vector[0].length : vector.length;
}
