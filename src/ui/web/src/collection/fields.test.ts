// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { defaultColumns, inferFields, valueAt } from './fields';

const payloads = [
  { name: 'zlib', size: 12, price: 1, day: '2024-01-02', parts: [{ id: 1, tags: ['a', 'b'] }], 'odd key.': true, place: { lat: 1, lon: 2 } },
  { name: 'curl', size: 7, price: 1.5, day: '2024-05-02', parts: [{ id: 2 }], text: 'x'.repeat(500) },
];

test('infers field types, including those in arrays and nested objects', () => {
  const types = Object.fromEntries(inferFields(payloads).map(({ name, type }) => [name, type]));
  expect(types).toEqual({
    name: 'keyword', size: 'integer', price: 'float', day: 'datetime', parts: 'object', 'parts[].id': 'integer', 'parts[].tags': 'keyword', '"odd key."': 'bool', place: 'geo', text: 'text',
  });
});

test('takes the type from the payload index, even if no sampled point has the field', () => {
  const fields = inferFields(payloads, { name: { data_type: 'text', points: 2 }, rare: { data_type: 'integer', points: 1 } });
  expect(fields.find(({ name }) => name === 'name')).toMatchObject({ type: 'text', index: 'text' });
  expect(fields.find(({ name }) => name === 'rare')).toMatchObject({ type: 'integer', index: 'integer' });
});

test('resolves key paths', () => {
  const [first] = payloads;
  expect(valueAt(first, 'parts[].id')).toEqual([1]);
  expect(valueAt(first, '"odd key."')).toBe(true);
  expect(valueAt({ a: { b: { c: 3 } } }, 'a.b.c')).toBe(3);
  expect(valueAt(first, 'nothing.here')).toBeUndefined();
});

test('puts a name field in the first default column', () => {
  expect(defaultColumns(inferFields(payloads), 3)[0]).toBe('name');
});
