// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { toCondition, toDraft, parseScalar } from './draft';
import { addCondition, conditionsOf, describeCondition, filterText, parseFilter, equalityCondition, withConditions, type Condition } from './filter';

test('round-trips conditions through the form draft', () => {
  const conditions: Condition[] = [
    { key: 'a', match: { value: 'x' } },
    { key: 'a', match: { any: [1, 2] } },
    { key: 'a', match: { except: ['x', 'y'] } },
    { key: 'a', match: { text_any: 'one two' } },
    { key: 'a', range: { gte: 1.5 } },
    { key: 'a', range: { gte: '2024-01-01', lte: '2024-02-01T00:00:00Z' } },
    { key: 'a', values_count: { lte: 3 } },
    { key: 'a', geo_radius: { center: { lat: 52.5, lon: 13.4 }, radius: 1000 } },
    { is_empty: { key: 'a' } },
    { is_null: { key: 'a' } },
    { has_id: [1, '0f9619ff-8b86-d011-b42d-00cf4fc964ff'] },
    { has_vector: '' },
  ];
  for (const condition of conditions) {
    const draft = toDraft(condition);
    expect(draft, JSON.stringify(condition)).toBeDefined();
    if (draft) expect(toCondition(draft)).toEqual(condition);
  }
});

test('has no draft for conditions that the form cannot represent', () => {
  expect(toDraft({ key: 'a', range: { gt: 1 } })).toBeUndefined();
  expect(toDraft({ key: 'a', geo_polygon: {} })).toBeUndefined();
  expect(toDraft({ slice: { total: 2, index: 0 } })).toBeUndefined();
});

test('parses typed values according to the field type', () => {
  expect(parseScalar('12', 'integer')).toBe(12);
  expect(parseScalar('12', 'keyword')).toBe('12');
  expect(parseScalar('9007199254740993', 'integer')).toBe(9007199254740993n);
  expect(parseScalar('false', 'bool')).toBe(false);
});

test('adds a condition only once and preserves the rest of the filter', () => {
  const condition = { key: 'a', match: { value: 1 } };
  const filter = addCondition(addCondition({ min_should: { conditions: [], min_count: 1 } }, condition), condition);
  expect(filter).toEqual({ min_should: { conditions: [], min_count: 1 }, must: [condition] });
  expect(withConditions(filter, 'must', [])).toEqual({ min_should: { conditions: [], min_count: 1 } });
  expect(conditionsOf({ must: condition }, 'must')).toEqual([condition]);
});

test('round-trips a filter through a URL parameter and rejects other JSON', () => {
  const filter = { must: [{ has_id: [9007199254740993n] }] };
  expect(parseFilter(filterText(filter))).toEqual(filter);
  for (const text of ['', '{', '[]', '{}', '7']) expect(parseFilter(text)).toBeUndefined();
});

test('describes conditions in English', () => {
  expect(describeCondition({ key: 'size', range: { gte: 1, lt: 5 } })).toEqual(['size', '≥ 1 and < 5']);
  expect(describeCondition({ key: 'team', match: { any: ['a', 'b'] } })).toEqual(['team', 'is a, b']);
  expect(describeCondition({ slice: { total: 2 } })).toEqual(['', '{"slice":{"total":2}}']);
});

test('matches a float with a range, because match does not support floats', () => {
  expect(equalityCondition('a', 1.5)).toEqual({ key: 'a', range: { gte: 1.5, lte: 1.5 } });
  expect(equalityCondition('a', { b: 1 })).toBeUndefined();
});
