// SPDX-License-Identifier: Apache-2.0
/** The numerical steps before UMAP: principal component analysis (PCA) and an exact k-nearest-neighbour graph. */

/** A row-major matrix. */
export interface Matrix { data: Float32Array; rows: number; columns: number }

export const rowOf = ({ data, columns }: Matrix, row: number) => data.subarray(row * columns, (row + 1) * columns);

/** A seeded generator (mulberry32), so that the same points always give the same projection. */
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

/** Projects all points onto the top `count` principal components, which are fitted on a subsample. */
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
  // Subspace iteration: repeated multiplication by the covariance matrix converges to the top eigenvectors.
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

/** Orthonormalizes the basis in place with the Gram-Schmidt process. */
function orthonormalize(basis: Float32Array[]): void {
  basis.forEach((direction, index) => {
    for (const earlier of basis.slice(0, index)) addTo(direction, earlier, -dot(earlier, direction));
    const length = Math.sqrt(dot(direction, direction));
    if (length > 1e-12) for (let index = 0; index < direction.length; index++) direction[index] = (direction[index] as number) / length;
  });
}

export interface Neighbours { indices: number[][]; distances: number[][] }

/** Finds the `count` nearest neighbours of each point by brute force. Each list starts with the point itself. */
export function nearestNeighbours(points: Matrix, count: number, onProgress: (fraction: number) => void): Neighbours {
  const { data, rows, columns } = points;
  const squaredNorms = new Float32Array(rows);
  for (let row = 0; row < rows; row++) squaredNorms[row] = dot(rowOf(points, row), rowOf(points, row));
  // The neighbour lists are stored back to back, each sorted by distance.
  const distances = new Float32Array(rows * count).fill(Infinity);
  const indices = new Int32Array(rows * count);
  for (let row = 0; row < rows; row++) {
    distances[row * count] = -1; // The negative distance keeps the point first in its own list, even if it has duplicates.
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
    // Later rows need fewer comparisons, so progress is quadratic in the row index.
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

/** Writes any vector as a dense row. A multivector is averaged, and a sparse vector is normalized and reduced with feature hashing. */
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
