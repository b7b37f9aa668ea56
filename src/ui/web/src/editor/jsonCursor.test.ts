// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { placeIn } from './jsonCursor';

const where = (text: string) => {
  const { path, expects, word } = placeIn(text);
  return { path, expects, word };
};

test('keys', () => {
  expect(where('{')).toEqual({ path: [], expects: 'key', word: '' });
  expect(where('{"fi')).toEqual({ path: [], expects: 'key', word: 'fi' });
  expect(where('{"filter": {"must": [{"key": "a"}, {"ma')).toEqual({ path: ['filter', 'must', null], expects: 'key', word: 'ma' });
});

test('values', () => {
  expect(where('{"vectors": {"size": 4, "distance": "Co')).toEqual({ path: ['vectors', 'distance'], expects: 'value', word: 'Co' });
  expect(where('{"with_payload": t')).toEqual({ path: ['with_payload'], expects: 'value', word: 't' });
  expect(where('{"ids": [1, ')).toEqual({ path: ['ids', null], expects: 'value', word: '' });
});

test('nothing fits behind a value', () => {
  expect(where('{"limit": 3 ').expects).toBe('nothing');
  expect(where('{"limit": 3}').expects).toBe('nothing');
});

test('what an object has already', () => {
  expect([...placeIn('{"a": {"x": 1}, "b": 2, "').used]).toEqual(['a', 'b']);
});
