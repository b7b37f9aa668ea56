// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { asCurl, path, withQuery } from './request';

test('URL-encodes path segments', () => {
  expect(path('collections', 'a/b c?', 'points')).toBe('/collections/a%2Fb%20c%3F/points');
});

test('omits unset query parameters', () => {
  expect(withQuery('/issues', { a: undefined, b: '' })).toBe('/issues');
  expect(withQuery('/issues?a=1', { b: 2 })).toBe('/issues?a=1&b=2');
});

test('escapes quotes and hides the API key in curl commands', () => {
  const command = asCurl({ method: 'POST', path: '/x', body: { name: "it's" } }, 'http://host:1', true);
  expect(command).toContain(`"it'\\''s"`);
  expect(command).toContain('$QDRANT_API_KEY');
});
