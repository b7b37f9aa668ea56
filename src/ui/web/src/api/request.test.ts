// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { asCurl, path, withQuery } from './request';

test('names are encoded, whatever they are', () => {
  expect(path('collections', 'a/b c?', 'points')).toBe('/collections/a%2Fb%20c%3F/points');
});

test('parameters that are not set are left out', () => {
  expect(withQuery('/issues', { a: undefined, b: '' })).toBe('/issues');
  expect(withQuery('/issues?a=1', { b: 2 })).toBe('/issues?a=1&b=2');
});

test('a command keeps quotes and shows no key', () => {
  const command = asCurl({ method: 'POST', path: '/x', body: { name: "it's" } }, 'http://host:1', true);
  expect(command).toContain(`"it'\\''s"`);
  expect(command).toContain('$QDRANT_API_KEY');
});
