// SPDX-License-Identifier: Apache-2.0
import { expect, test } from 'vitest';
import { shardsOf } from './replicas';

test('groups local and remote replicas by shard', () => {
  const shards = shardsOf({
    peer_id: 1, shard_transfers: [],
    local_shards: [{ shard_id: 1, state: 'Active', points_count: 7 }, { shard_id: 0, state: 'Active', points_count: 5 }],
    remote_shards: [{ shard_id: 1, state: 'Dead', peer_id: 2 }],
  });
  expect(shards.map(({ id }) => id)).toEqual([0, 1]);
  expect(shards[1]?.replicas).toMatchObject([{ peer: 1, state: 'Active', points: 7 }, { peer: 2, state: 'Dead' }]);
});
