// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import type { VectorKind } from '../collection/info';
import { exactBody, exampleText, isReady, kindOf, kindTitles, parseExample, searchRequest, withKind, type QueryBody } from './query';
import { recall } from './recall';

const dense: VectorKind = { name: '', size: 4, distance: 'Cosine', isSparse: false, isMulti: false, isBm25: false };
const context = { vectors: [dense], fields: [] };

test('switching the query type preserves the filter and the limit', () => {
  const body: QueryBody = { query: 7, filter: { must: [] }, limit: 5 };
  for (const { value } of kindTitles) {
    const next = withKind(body, value, context);
    expect(kindOf(next)).toBe(value);
    expect(next).toMatchObject({ filter: { must: [] }, limit: 5 });
  }
  expect(withKind(body, 'recommend', context).query).toEqual({ recommend: { positive: [7], negative: [] } });
});

test('switching the query type carries the example over', () => {
  const searches = withKind({ query: { recommend: { positive: [3] } } }, 'fusion', context);
  expect(searches.prefetch).toMatchObject([{ query: 3 }, { query: 3 }]);
  expect(withKind(searches, 'nearest', context)).toMatchObject({ query: 3 });
  expect(withKind({ query: { context: [{ positive: 4, negative: 5 }] } }, 'discover', context).query).toMatchObject({ discover: { target: 4 } });
});

test('detects the query type in each of its JSON forms', () => {
  const forms: [unknown, string][] = [
    [[0.1, 0.2], 'nearest'], [{ nearest: 1, mmr: {} }, 'nearest'], [{ indices: [1], values: [1] }, 'nearest'], [{ text: 'x', model: 'm' }, 'nearest'],
    [{ rrf: { k: 60 } }, 'fusion'], [{ fusion: 'dbsf' }, 'fusion'], [undefined, 'all'], [{ something: 1 }, 'other'],
  ];
  for (const [query, kind] of forms) expect(kindOf({ query })).toBe(kind);
});

test('parses point IDs, vectors and text from one input', () => {
  expect(parseExample('42', 'm')).toBe(42);
  expect(parseExample('9007199254740993', 'm')).toBe(9007199254740993n);
  expect(parseExample('[1, 2]', 'm')).toEqual([1, 2]);
  expect(parseExample('a blue car', 'm')).toEqual({ text: 'a blue car', model: 'm' });
  expect(parseExample('"42"', 'm')).toEqual({ text: '42', model: 'm' });
  for (const typed of ['42', 'a blue car', '"42"', '[1,2]']) expect(exampleText(parseExample(typed, 'm'))).toBe(typed);
});

test('a query without its example is not ready', () => {
  expect(isReady({ query: '' })).toBe(false);
  expect(isReady({ query: { text: 'x', model: '' } })).toBe(false);
  expect(isReady({ query: { recommend: { positive: [], negative: [] } } })).toBe(false);
  expect(isReady({ query: { fusion: 'rrf' }, prefetch: [{ query: '' }] })).toBe(false);
  expect(isReady({ query: { sample: 'random' } })).toBe(true);
});

test('sends grouped queries to the groups endpoint', () => {
  expect(searchRequest('a b', { query: 1 }).path).toBe('/collections/a%20b/points/query');
  expect(searchRequest('a', { query: 1, group_by: 'team' }).path).toBe('/collections/a/points/query/groups');
});

test('sets exact in every prefetch', () => {
  expect(exactBody({ query: { fusion: 'rrf' }, prefetch: { query: 1, params: { hnsw_ef: 9 } } })).toEqual({
    query: { fusion: 'rrf' }, prefetch: [{ query: 1, params: { hnsw_ef: 9, exact: true } }], params: { exact: true },
  });
});

test('recall counts a tied score as found', () => {
  const hits = (...scores: [number, number][]) => scores.map(([id, score]) => ({ id, score }));
  expect(recall(hits([1, 0.9], [3, 0.5]), hits([1, 0.9], [2, 0.5]))).toMatchObject({ found: 2, total: 2 });
  expect(recall(hits([1, 0.9], [3, 0.4]), hits([1, 0.9], [2, 0.5]))).toMatchObject({ found: 1, missed: [{ id: 2 }] });
});
