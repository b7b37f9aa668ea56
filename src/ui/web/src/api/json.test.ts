// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { jsonText, parseJson } from './json';

test('round-trips 64-bit point IDs', () => {
  const text = '{"id":18446744073709551615,"name":"a \\"18446744073709551615\\" b","score":0.12345678901234567,"next":[9007199254740993]}';
  const value = parseJson(text) as { id: bigint; name: string; score: number };
  expect(value.id).toBe(18446744073709551615n);
  expect(value.name).toBe('a "18446744073709551615" b');
  expect(value.score).toBeCloseTo(0.1234567);
  expect(jsonText(value)).toContain('"id":18446744073709551615,');
  expect(jsonText(value)).toContain('[9007199254740993]');
});

test('parses safe integers as numbers', () => {
  expect(parseJson('{"id":1234567890123456}')).toEqual({ id: 1234567890123456 });
});
