// SPDX-License-Identifier: Apache-2.0
/** Loads all collections with their sizes and replica placement from telemetry, for a single node or a cluster. */
import { send, sendRaw, type SendOptions } from './client';
import { parseMetrics, type Sample } from './prometheus';
import type { ApiRequest } from './request';
import { useRequest } from './useRequest';

export interface Replica {
  /** The peer ID, or 0 on a single node. */
  peer: number;
  state: string;
  points?: number;
  vectors?: number;
  bytes?: number;
  /** Whether the replica is building an index. */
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
  /** Undefined if the telemetry does not include the collection's configuration. */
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

/** Normalizes the `vectors` configuration to a map by name. The default vector gets the name ''. */
export function namedVectors(vectors: CollectionConfig['params']['vectors']): Record<string, VectorParams> {
  if (!vectors) return {};
  return typeof vectors.size === 'number' ? { '': vectors as VectorParams } : (vectors as Record<string, VectorParams>);
}

async function fetchTopology(_: ApiRequest, options: SendOptions): Promise<Topology> {
  // Check the mode first: /cluster/telemetry fails on a single node, and polling a failing endpoint would trigger error-rate alerts.
  const isCluster = (await send<{ status: string }>({ method: 'GET', path: '/cluster' }, options)).status !== 'disabled';
  const clusterTelemetry = isCluster ? await send<ClusterTelemetry>({ method: 'GET', path: '/cluster/telemetry?details_level=3' }, options) : undefined;
  const localTelemetry = await send<LocalTelemetry>({ method: 'GET', path: `/telemetry?details_level=${clusterTelemetry ? 2 : 3}` }, options);
  if (clusterTelemetry) return clusterTopology(clusterTelemetry, localTelemetry);
  const topology = singleNodeTopology(localTelemetry);
  const metrics = await sendRaw({ method: 'GET', path: '/metrics' }, options);
  if (metrics.status >= 300) return topology; // A collection-scoped key cannot read /metrics.
  const sizes = diskBytes(parseMetrics(metrics.text));
  return { ...topology, collections: topology.collections.map((collection) => ({ ...collection, bytes: sizes.get(collection.name) })) };
}

/** Returns the disk usage of each collection on the server that exported the metrics. */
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

/** Polls infrequently by default, because the cost of telemetry grows with the number of collections. */
export function useTopology(refreshMs = 15_000) {
  return useRequest<Topology>(topologyRequest, { refreshMs, fetch: fetchTopology });
}
