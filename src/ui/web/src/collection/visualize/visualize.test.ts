// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { bestColourField, colouring, otherColour } from './colours';
import { nearestNeighbours, principalComponents, seededRandom, writeRow, type Matrix } from './projection';

/** Generates two clusters that are far apart in one of ten dimensions. */
function twoClusters(rows: number): Matrix {
  const random = seededRandom(1);
  const data = Float32Array.from({ length: rows * 10 }, (_, index) => random() + (index % 10 === 3 && Math.floor(index / 10) % 2 === 0 ? 20 : 0));
  return { data, rows, columns: 10 };
}

test('the first principal component separates two clusters', () => {
  const reduced = principalComponents(twoClusters(100), 2);
  expect(reduced.columns).toBe(2);
  const sides = Array.from({ length: 100 }, (_, row) => Math.sign(reduced.data[row * 2] as number));
  expect(new Set(sides.filter((_, row) => row % 2 === 0)).size).toBe(1);
  expect(sides[0]).toBe(-(sides[1] as number));
});

test('lists neighbours by distance, starting with the point itself', () => {
  const line: Matrix = { data: Float32Array.from([0, 1, 3, 10, 11]), rows: 5, columns: 1 };
  const { indices, distances } = nearestNeighbours(line, 3, () => {});
  expect(indices).toEqual([[0, 1, 2], [1, 0, 2], [2, 1, 0], [3, 4, 2], [4, 3, 2]]);
  expect(distances[0]).toEqual([0, 1, 3]);
});

test('lists each duplicate vector as its own first neighbour', () => {
  const { indices } = nearestNeighbours({ data: new Float32Array(8), rows: 4, columns: 2 }, 2, () => {});
  expect(indices.map(([first]) => first)).toEqual([0, 1, 2, 3]);
});

test('reduces a multivector to its mean', () => {
  const row = new Float32Array(2);
  writeRow([[1, 3], [3, 5]], row);
  expect([...row]).toEqual([2, 4]);
});

test('gives frequent values their own colours and rare values a shared one', () => {
  const values = [...Array.from({ length: 20 }, (_, index) => `v${index}`), 'v3', 'v3', null];
  const result = colouring(values);
  expect(result).toMatchObject({ kind: 'categories', others: 13 });
  expect(result.colourIndexes[3]).toBe(0);
  expect(result.colourIndexes.at(-1)).toBe(otherColour);
});

test('colours numbers with a sequential scale', () => {
  const result = colouring(Array.from({ length: 100 }, (_, index) => index * index));
  expect(result).toMatchObject({ kind: 'numbers', from: 0, to: 9801 });
  expect(result.colourIndexes[0]).toBeLessThan(result.colourIndexes[99] as number);
});

test('does not colour by a constant or unique field by default', () => {
  const values: Record<string, string[]> = {
    same: Array.from({ length: 90 }, () => 'x'), id: Array.from({ length: 90 }, (_, index) => `n${index}`), group: Array.from({ length: 90 }, (_, index) => `g${index % 5}`),
  };
  expect(bestColourField(Object.keys(values), (name) => values[name] as string[])).toBe('group');
});
