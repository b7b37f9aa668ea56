// SPDX-License-Identifier: Apache-2.0
// @vitest-environment jsdom
import { expect, test } from 'vitest';
import { clusterTopology } from './topology';

test('counts each point once, regardless of the number of replicas', () => {
  const replica = (peer_id: number, state: string, num_points: number) => ({ peer_id, state, num_points, vectors_size_bytes: 100, payloads_size_bytes: 10 });
  const { collections } = clusterTopology(
    {
      collections: {
        books: {
          shards: [
            { id: 0, replicas: [replica(1, 'Active', 50), replica(2, 'Active', 50)] },
            { id: 1, replicas: [replica(1, 'Dead', 99), replica(2, 'Active', 40)] },
          ],
          shard_transfers: [], reshardings: [],
        },
      },
    },
    { collections: { collections: [{ id: 'books', config: { params: { vectors: { size: 4, distance: 'Dot' }, replication_factor: 2 } } }] } },
  );
  expect(collections[0]).toMatchObject({ name: 'books', points: 90, bytes: 440, replicationFactor: 2, vectors: { '': { size: 4 } } });
});
