// SPDX-License-Identifier: Apache-2.0
/** `GET /collections/NAME/cluster`: replicas and transfers, without sizes. A collection-scoped key can read this endpoint. */
import type { Replica, Resharding, Shard, Transfer } from '../../api/topology';

interface ShardInfo { shard_id: number; shard_key?: string | number; state: string; points_count?: number; peer_id?: number }

export interface CollectionClusterInfo {
  peer_id: number;
  local_shards: ShardInfo[];
  remote_shards: ShardInfo[];
  shard_transfers: Transfer[];
  resharding_operations?: Resharding[];
}

export function shardsOf({ peer_id: localPeer, local_shards: local, remote_shards: remote }: CollectionClusterInfo): Shard[] {
  const shards = new Map<number, Shard>();
  for (const { shard_id: id, shard_key: key, state, points_count: points, peer_id: peer = localPeer } of [...local, ...remote]) {
    const shard = shards.get(id) ?? { id, key, replicas: [] };
    const replica: Replica = { peer, state, points, isIndexing: false };
    shards.set(id, { ...shard, replicas: [...shard.replicas, replica] });
  }
  return [...shards.values()].sort((a, b) => a.id - b.id);
}
