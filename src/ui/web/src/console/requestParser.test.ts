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

test('the request under the cursor is sent', () => {
  expect(parseAt(text, 3)).toEqual({ method: 'GET', path: '/collections' });
  expect(parseAt(text, text.length)).toEqual({ method: 'POST', path: '/collections/books/points/count', body: { exact: true } });
});

test('a body may begin in the line of the path', () => {
  expect(parseAt('POST /x {"a": 1}')).toEqual({ method: 'POST', path: '/x', body: { a: 1 } });
  expect(parseAt('POST /x HTTP/1.1\n{"a": 1}')).toEqual({ method: 'POST', path: '/x', body: { a: 1 } });
});

test('a body that is no JSON is refused', () => {
  expect(() => parseAt('POST /x\n{"a": }')).toThrow('not valid JSON');
});

test('what is meant for another server is not sent to this one', () => {
  expect(() => parseAt('DELETE http://staging:6333/collections/books')).toThrow('only sends requests to');
  expect(() => parseAt('DELETE http://localhost:63331/collections/books')).toThrow('only sends requests to');
  expect(parseAt('GET http://localhost:6333/collections').path).toBe('/collections');
  expect(parseAt('GET https://all.example/vectors/collections', 0, 'https://all.example/vectors').path).toBe('/collections');
});

test('keys are noticed', () => {
  expect(hasSecret('PUT /collections/a/snapshots/recover\n{"location": "http://b/c", "api_key": "x"}')).toBe(true);
  expect(hasSecret('GET /collections?api-key=x')).toBe(true);
  expect(hasSecret('PUT /collections/a/index\n{"field_name": "b", "field_schema": {"type": "text", "tokenizer": "word"}}')).toBe(false);
});
