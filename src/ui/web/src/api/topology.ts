// SPDX-License-Identifier: Apache-2.0
/** All collections with their sizes and the places of their copies, of one server or of a whole cluster. */
import { send, sendRaw, type SendOptions } from './client';
import { parseMetrics, type Sample } from './prometheus';
import type { ApiRequest } from './request';
import { useRequest } from './useRequest';

export interface Replica {
  /** 0 where a server stands alone. */
  peer: number;
  state: string;
  points?: number;
  vectors?: number;
  bytes?: number;
  /** Its index is being built. */
  isIndexing: boolean;
}

export interface Shard { id: number; key?: string | number; replicas: Replica[] }

export interface Transfer { shard_id: number; to_shard_id?: number; from: number; to: number; sync: boolean; method: string; comment?: string }

export interface Resharding { direction: 'up' | 'down'; shard_id: number; peer_id: number; shard_key?: string | number; stage?: string }

export interface VectorParams { size: number; distance: string }

export interface CollectionTopology {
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

export interface Peer {
  id: number;
  uri: string;
  responsive: boolean;
  version?: string;
  role?: string | null;
  isVoter?: boolean;
}

export interface Topology { isCluster: boolean; collections: CollectionTopology[]; peers: Peer[] }

interface ReplicaTelemetry { peer_id: number; state: string; status?: string; num_points?: number; num_vectors?: number; vectors_size_bytes?: number; payloads_size_bytes?: number }

interface ClusterTelemetry {
  collections: Record<string, { shards: { id: number; key?: string | number; replicas: ReplicaTelemetry[] }[]; shard_transfers: Transfer[]; reshardings: Resharding[] }>;
  cluster?: { peers: Record<string, { uri: string; responsive: boolean; details?: { version: string; role: string | null; is_voter: boolean } }> };
}

interface CollectionConfig { params: { vectors?: VectorParams | Record<string, VectorParams>; sparse_vectors?: Record<string, unknown>; replication_factor?: number } }

interface CollectionTelemetry {
  id: string;
  config: CollectionConfig;
  shards?: { id: number; key?: string | number; local: { num_points: number; num_vectors: number; status: string } | null; replicate_states: Record<string, string> }[];
}

interface LocalTelemetry { collections: { collections?: CollectionTelemetry[] } }

/** One vector without a name, or several with names. */
export function namedVectors(vectors: CollectionConfig['params']['vectors']): Record<string, VectorParams> {
  if (!vectors) return {};
  return typeof vectors.size === 'number' ? { '': vectors as VectorParams } : (vectors as Record<string, VectorParams>);
}

async function fetchTopology(_: ApiRequest, options: SendOptions): Promise<Topology> {
  // A server that stands alone fails to tell of a cluster, and failures that are asked for every few seconds would set off alerts.
  const isCluster = (await send<{ status: string }>({ method: 'GET', path: '/cluster' }, options)).status !== 'disabled';
  const clusterTelemetry = isCluster ? await send<ClusterTelemetry>({ method: 'GET', path: '/cluster/telemetry?details_level=3' }, options) : undefined;
  const localTelemetry = await send<LocalTelemetry>({ method: 'GET', path: `/telemetry?details_level=${clusterTelemetry ? 2 : 3}` }, options);
  if (clusterTelemetry) return clusterTopology(clusterTelemetry, localTelemetry);
  const topology = singleNodeTopology(localTelemetry);
  const metrics = await sendRaw({ method: 'GET', path: '/metrics' }, options);
  if (metrics.status >= 300) return topology; // a key for some collections does not see sizes
  const sizes = diskBytes(parseMetrics(metrics.text));
  return { ...topology, collections: topology.collections.map((collection) => ({ ...collection, bytes: sizes.get(collection.name) })) };
}

/** What the files of each collection take on the server that was asked. */
export function diskBytes(samples: readonly Sample[]): Map<string, number> {
  return new Map(samples.filter(({ name }) => name.endsWith('qdrantd_collection_disk_bytes')).map(({ labels, value }) => [labels.id ?? '', value]));
}

function summarizeCollection(name: string, shards: Shard[], config: CollectionConfig | undefined): CollectionTopology {
  const shardTotals = shards.map(({ replicas }) => {
    const active = replicas.filter(({ state }) => state === 'Active');
    const maxOf = (value: (replica: Replica) => number | undefined) => Math.max(0, ...(active.length > 0 ? active : replicas).map((replica) => value(replica) ?? 0));
    return { points: maxOf((replica) => replica.points), bytes: replicas.reduce((sum, replica) => sum + (replica.bytes ?? 0), 0) };
  });
  return {
    name, shards, transfers: [], reshardings: [],
    replicationFactor: config?.params.replication_factor,
    vectors: namedVectors(config?.params.vectors),
    sparse: Object.keys(config?.params.sparse_vectors ?? {}),
    points: shardTotals.reduce((sum, { points }) => sum + points, 0),
    bytes: shards.some(({ replicas }) => replicas.some(({ bytes }) => bytes !== undefined)) ? shardTotals.reduce((sum, { bytes }) => sum + bytes, 0) : undefined,
  };
}

export function clusterTopology(clusterTelemetry: ClusterTelemetry, localTelemetry: LocalTelemetry): Topology {
  const configs = new Map((localTelemetry.collections.collections ?? []).map(({ id, config }) => [id, config]));
  return {
    isCluster: true,
    collections: Object.entries(clusterTelemetry.collections).map(([name, { shards, shard_transfers, reshardings }]) => ({
      ...summarizeCollection(
        name,
        shards.map(({ id, key, replicas }) => ({
          id, key,
          replicas: replicas.map((replica) => ({
            peer: replica.peer_id, state: replica.state, points: replica.num_points, vectors: replica.num_vectors,
            bytes: replica.vectors_size_bytes === undefined ? undefined : replica.vectors_size_bytes + (replica.payloads_size_bytes ?? 0),
            isIndexing: replica.status === 'yellow',
          })),
        })),
        configs.get(name),
      ),
      transfers: shard_transfers,
      reshardings,
    })),
    peers: Object.entries(clusterTelemetry.cluster?.peers ?? {}).map(([id, { uri, responsive, details }]) => ({
      id: Number(id), uri, responsive, version: details?.version, role: details?.role, isVoter: details?.is_voter,
    })),
  };
}

export function singleNodeTopology(localTelemetry: LocalTelemetry): Topology {
  return {
    isCluster: false,
    peers: [],
    collections: (localTelemetry.collections.collections ?? []).map(({ id: name, config, shards = [] }) =>
      summarizeCollection(
        name,
        shards.map(({ id, key, local, replicate_states }) => ({
          id, key,
          replicas: [{ peer: 0, state: Object.values(replicate_states)[0] ?? 'Active', points: local?.num_points, vectors: local?.num_vectors, isIndexing: local?.status === 'yellow' }],
        })),
        config,
      ),
    ),
  };
}

const topologyRequest: ApiRequest = { method: 'GET', path: '/cluster/telemetry' };

/** Asked seldom: it costs the server something for each collection. */
export function useTopology(refreshMs = 15_000) {
  return useRequest<Topology>(topologyRequest, { refreshMs, fetch: fetchTopology });
}
