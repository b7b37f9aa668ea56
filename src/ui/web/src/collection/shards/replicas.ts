// SPDX-License-Identifier: Apache-2.0
/** `GET /collections/NAME/cluster`: copies and transfers for a key that sees this collection alone. It knows no sizes. */
import type { Copy, Resharding, Shard, Transfer } from '../../api/topology';

interface ToldShard { shard_id: number; shard_key?: string | number; state: string; points_count?: number; peer_id?: number }

export interface ToldCopies {
  peer_id: number;
  local_shards: ToldShard[];
  remote_shards: ToldShard[];
  shard_transfers: Transfer[];
  resharding_operations?: Resharding[];
}

export function shardsOf({ peer_id: own, local_shards: local, remote_shards: remote }: ToldCopies): Shard[] {
  const found = new Map<number, Shard>();
  for (const { shard_id: id, shard_key: key, state, points_count: points, peer_id: peer = own } of [...local, ...remote]) {
    const shard = found.get(id) ?? { id, key, copies: [] };
    const copy: Copy = { peer, state, points, isIndexing: false };
    found.set(id, { ...shard, copies: [...shard.copies, copy] });
  }
  return [...found.values()].sort((a, b) => a.id - b.id);
}
