// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { prettyJson } from './pretty';

test('keeps a value on one line if it fits', () => {
  expect(prettyJson({ vectors: { size: 4, distance: 'Cosine' } })).toBe('{ "vectors": { "size": 4, "distance": "Cosine" } }');
  const points = Array.from({ length: 3 }, (_, id) => ({ id, vector: [0.1, 0.2, 0.3, 0.4], payload: { name: 'a' } }));
  expect(prettyJson({ points })).toMatch(/^\{\n {2}"points": \[\n {4}\{ "id": 0, .*\},\n/);
  expect(JSON.parse(prettyJson({ points }))).toEqual({ points });
});
