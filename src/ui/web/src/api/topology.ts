// SPDX-License-Identifier: Apache-2.0
/** All collections with their sizes and the places of their copies, of one server or of a whole cluster. */
import { send, sendRaw, type SendOptions } from './client';
import { parseMetrics, type Sample } from './prometheus';
import type { ApiRequest } from './request';
import { useAnswer } from './useRequest';

export interface Copy {
  /** 0 where a server stands alone. */
  peer: number;
  state: string;
  points?: number;
  vectors?: number;
  bytes?: number;
  /** Its index is being built. */
  isIndexing: boolean;
}

export interface Shard { id: number; key?: string | number; copies: Copy[] }

export interface Transfer { shard_id: number; to_shard_id?: number; from: number; to: number; sync: boolean; method: string; comment?: string }

export interface Resharding { direction: 'up' | 'down'; shard_id: number; peer_id: number; shard_key?: string | number; stage?: string }

export interface VectorParams { size: number; distance: string }

export interface FleetCollection {
  name: string;
  shards: Shard[];
  transfers: Transfer[];
  reshardings: Resharding[];
  /** What is known only once the configurations have come, too. */
  replicationFactor?: number;
  vectors: Record<string, VectorParams>;
  sparse: string[];
  points: number;
  bytes: number | undefined;
}

export interface FleetPeer {
  id: number;
  uri: string;
  responsive: boolean;
  version?: string;
  role?: string | null;
  isVoter?: boolean;
}

export interface Fleet { isCluster: boolean; collections: FleetCollection[]; peers: FleetPeer[] }

interface ReplicaToldByAll { peer_id: number; state: string; status?: string; num_points?: number; num_vectors?: number; vectors_size_bytes?: number; payloads_size_bytes?: number }

interface ToldByAll {
  collections: Record<string, { shards: { id: number; key?: string | number; replicas: ReplicaToldByAll[] }[]; shard_transfers: Transfer[]; reshardings: Resharding[] }>;
  cluster?: { peers: Record<string, { uri: string; responsive: boolean; details?: { version: string; role: string | null; is_voter: boolean } }> };
}

interface ConfigTold { params: { vectors?: VectorParams | Record<string, VectorParams>; sparse_vectors?: Record<string, unknown>; replication_factor?: number } }

interface CollectionTold {
  id: string;
  config: ConfigTold;
  shards?: { id: number; key?: string | number; local: { num_points: number; num_vectors: number; status: string } | null; replicate_states: Record<string, string> }[];
}

interface Told { collections: { collections?: CollectionTold[] } }

/** One vector without a name, or several with names. */
export function namedVectors(vectors: ConfigTold['params']['vectors']): Record<string, VectorParams> {
  if (!vectors) return {};
  return typeof vectors.size === 'number' ? { '': vectors as VectorParams } : (vectors as Record<string, VectorParams>);
}

async function askFleet(_: ApiRequest, options: SendOptions): Promise<Fleet> {
  // A server that stands alone fails to tell of a cluster, and failures that are asked for every few seconds would set off alerts.
  const isCluster = (await send<{ status: string }>({ method: 'GET', path: '/cluster' }, options)).status !== 'disabled';
  const all = isCluster ? await send<ToldByAll>({ method: 'GET', path: '/cluster/telemetry?details_level=3' }, options) : undefined;
  const told = await send<Told>({ method: 'GET', path: `/telemetry?details_level=${all ? 2 : 3}` }, options);
  if (all) return fleetOfAll(all, told);
  const fleet = fleetOfOne(told);
  const metrics = await sendRaw({ method: 'GET', path: '/metrics' }, options);
  if (metrics.status >= 300) return fleet; // a key for some collections does not see sizes
  const sizes = diskBytes(parseMetrics(metrics.text));
  return { ...fleet, collections: fleet.collections.map((one) => ({ ...one, bytes: sizes.get(one.name) })) };
}

/** What the files of each collection take on the server that was asked. */
export function diskBytes(samples: readonly Sample[]): Map<string, number> {
  return new Map(samples.filter(({ name }) => name.endsWith('qdrantd_collection_disk_bytes')).map(({ labels, value }) => [labels.id ?? '', value]));
}

function withConfig(name: string, shards: Shard[], config: ConfigTold | undefined): FleetCollection {
  const counted = shards.map(({ copies }) => {
    const best = copies.filter(({ state }) => state === 'Active');
    const of = (value: (copy: Copy) => number | undefined) => Math.max(0, ...(best.length > 0 ? best : copies).map((copy) => value(copy) ?? 0));
    return { points: of((copy) => copy.points), bytes: copies.reduce((sum, copy) => sum + (copy.bytes ?? 0), 0) };
  });
  return {
    name, shards, transfers: [], reshardings: [],
    replicationFactor: config?.params.replication_factor,
    vectors: namedVectors(config?.params.vectors),
    sparse: Object.keys(config?.params.sparse_vectors ?? {}),
    points: counted.reduce((sum, { points }) => sum + points, 0),
    bytes: shards.some(({ copies }) => copies.some(({ bytes }) => bytes !== undefined)) ? counted.reduce((sum, { bytes }) => sum + bytes, 0) : undefined,
  };
}

export function fleetOfAll(all: ToldByAll, told: Told): Fleet {
  const configs = new Map((told.collections.collections ?? []).map(({ id, config }) => [id, config]));
  return {
    isCluster: true,
    collections: Object.entries(all.collections).map(([name, { shards, shard_transfers, reshardings }]) => ({
      ...withConfig(
        name,
        shards.map(({ id, key, replicas }) => ({
          id, key,
          copies: replicas.map((copy) => ({
            peer: copy.peer_id, state: copy.state, points: copy.num_points, vectors: copy.num_vectors,
            bytes: copy.vectors_size_bytes === undefined ? undefined : copy.vectors_size_bytes + (copy.payloads_size_bytes ?? 0),
            isIndexing: copy.status === 'yellow',
          })),
        })),
        configs.get(name),
      ),
      transfers: shard_transfers,
      reshardings,
    })),
    peers: Object.entries(all.cluster?.peers ?? {}).map(([id, { uri, responsive, details }]) => ({
      id: Number(id), uri, responsive, version: details?.version, role: details?.role, isVoter: details?.is_voter,
    })),
  };
}

export function fleetOfOne(told: Told): Fleet {
  return {
    isCluster: false,
    peers: [],
    collections: (told.collections.collections ?? []).map(({ id: name, config, shards = [] }) =>
      withConfig(
        name,
        shards.map(({ id, key, local, replicate_states }) => ({
          id, key,
          copies: [{ peer: 0, state: Object.values(replicate_states)[0] ?? 'Active', points: local?.num_points, vectors: local?.num_vectors, isIndexing: local?.status === 'yellow' }],
        })),
        config,
      ),
    ),
  };
}

const fleetRequest: ApiRequest = { method: 'GET', path: '/cluster/telemetry' };

/** Asked seldom: it costs the server something for each collection. */
export function useFleet(every = 15_000) {
  return useAnswer<Fleet>(fleetRequest, { every, fetch: askFleet });
}
