// SPDX-License-Identifier: Apache-2.0
// @vitest-environment jsdom
import { expect, test } from 'vitest';
import { shortNames } from './peers';

test('names peers by the shortest unique part of their URIs', () => {
  expect(shortNames(['http://10.0.0.7:6335/', 'http://10.0.0.8:6335/'])).toEqual(['10.0.0.7', '10.0.0.8']);
  expect(shortNames(['http://127.0.0.1:6335/', 'http://127.0.0.1:6345/'])).toEqual(['127.0.0.1:6335', '127.0.0.1:6345']);
  expect(shortNames(['http://db-0.db.svc:6335', 'http://db-1.db.svc:6335'])).toEqual(['db-0', 'db-1']);
  expect(shortNames(['http://a.east.net:1', 'http://a.west.net:1'])).toEqual(['a.east.net', 'a.west.net']);
});
