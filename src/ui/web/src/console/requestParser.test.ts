// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { blockAt, hasSecret, parseRequest, type Block } from './requestParser';

const text = `GET collections

# how many
POST /collections/books/points/count
{
  # all of them
  "exact": true
}
`;
const localBase = 'http://localhost:6333';
const parseAt = (source: string, position = 0, base = localBase) => parseRequest(blockAt(source, position) as Block, base);

test('parses the request at the cursor', () => {
  expect(parseAt(text, 3)).toEqual({ method: 'GET', path: '/collections' });
  expect(parseAt(text, text.length)).toEqual({ method: 'POST', path: '/collections/books/points/count', body: { exact: true } });
});

test('accepts a body on the same line as the path', () => {
  expect(parseAt('POST /x {"a": 1}')).toEqual({ method: 'POST', path: '/x', body: { a: 1 } });
  expect(parseAt('POST /x HTTP/1.1\n{"a": 1}')).toEqual({ method: 'POST', path: '/x', body: { a: 1 } });
});

test('rejects a body that is not valid JSON', () => {
  expect(() => parseAt('POST /x\n{"a": }')).toThrow('not valid JSON');
});

test('rejects a URL of another server', () => {
  expect(() => parseAt('DELETE http://staging:6333/collections/books')).toThrow('only sends requests to');
  expect(() => parseAt('DELETE http://localhost:63331/collections/books')).toThrow('only sends requests to');
  expect(parseAt('GET http://localhost:6333/collections').path).toBe('/collections');
  expect(parseAt('GET https://all.example/vectors/collections', 0, 'https://all.example/vectors').path).toBe('/collections');
});

test('detects credentials in a request', () => {
  expect(hasSecret('PUT /collections/a/snapshots/recover\n{"location": "http://b/c", "api_key": "x"}')).toBe(true);
  expect(hasSecret('GET /collections?api-key=x')).toBe(true);
  expect(hasSecret('PUT /collections/a/index\n{"field_name": "b", "field_schema": {"type": "text", "tokenizer": "word"}}')).toBe(false);
});
