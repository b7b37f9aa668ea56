// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { isCostly, type ShardReport } from './explain';

function isCostlyStage(...shards: Omit<ShardReport, 'shard_id'>[]): boolean {
  const stage = { name: 'query', query: 0, time: 0, shards: shards.map((shard, index) => ({ ...shard, shard_id: index })) };
  return isCostly({ advice: ['any wording'], stages: [stage] });
}

test('a missing payload index is costly only when many payloads are read', () => {
  expect(isCostlyStage({ strategy: 'payloads', without_index: ['city'], payloads_read: 999 })).toBe(false);
  expect(isCostlyStage({ strategy: 'payloads', without_index: ['city'], payloads_read: 1000 })).toBe(true);
});

test('a full scan is costly when the shards of a stage together read many vectors', () => {
  expect(isCostlyStage({ strategy: 'scan', vectors_read: 5000 })).toBe(false);
  expect(isCostlyStage({ strategy: 'scan', vectors_read: 5000 }, { strategy: 'scan', vectors_read: 5000 })).toBe(true);
  expect(isCostlyStage({ strategy: 'graph', vectors_read: 10_000 })).toBe(false);
});

test('a peer that does not report its work raises a warning', () => {
  expect(isCostlyStage({ strategy: null, peer_id: 7 })).toBe(true);
});
