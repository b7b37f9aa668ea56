// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { cursorAtEnd } from './jsonCursor';

const locate = (text: string) => {
  const { path, expects, word } = cursorAtEnd(text);
  return { path, expects, word };
};

test('recognizes a cursor in a key', () => {
  expect(locate('{')).toEqual({ path: [], expects: 'key', word: '' });
  expect(locate('{"fi')).toEqual({ path: [], expects: 'key', word: 'fi' });
  expect(locate('{"filter": {"must": [{"key": "a"}, {"ma')).toEqual({ path: ['filter', 'must', null], expects: 'key', word: 'ma' });
});

test('recognizes a cursor in a value', () => {
  expect(locate('{"vectors": {"size": 4, "distance": "Co')).toEqual({ path: ['vectors', 'distance'], expects: 'value', word: 'Co' });
  expect(locate('{"with_payload": t')).toEqual({ path: ['with_payload'], expects: 'value', word: 't' });
  expect(locate('{"ids": [1, ')).toEqual({ path: ['ids', null], expects: 'value', word: '' });
});

test('expects nothing after a complete value', () => {
  expect(locate('{"limit": 3 ').expects).toBe('nothing');
  expect(locate('{"limit": 3}').expects).toBe('nothing');
});

test('collects the keys that the current object already has', () => {
  expect([...cursorAtEnd('{"a": {"x": 1}, "b": 2, "').used]).toEqual(['a', 'b']);
});
