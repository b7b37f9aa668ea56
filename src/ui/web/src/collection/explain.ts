// SPDX-License-Identifier: Apache-2.0
/** The report that the server returns for `"explain": true`, and functions that describe it in English. */
import { count, pluralize } from '../ui/format';

export type Strategy =
  | 'graph' | 'filtered_graph' | 'tenant_graph' | 'disk_index' | 'scan' | 'filtered_scan' | 'inverted_lists' | 'payload_index' | 'payloads'
  | 'estimate' | 'id_order' | 'value_order' | 'by_id';

export interface ShardReport {
  peer_id?: number;
  shard_id: number;
  /** `null` if the peer runs an older version. */
  strategy: Strategy | null;
  points?: number;
  matches?: { estimated: number; found: number; complete: boolean };
  indexes?: { field: string; type: string }[];
  without_index?: string[];
  points_scored?: number;
  vectors_read?: number;
  payloads_read?: number;
  time?: number;
}

export interface Stage { name: string; query: number; time: number; shards: ShardReport[] }

export interface Explanation { advice: string[]; stages: Stage[] }

const stageTitles: Record<string, string> = {
  prefetch: 'Prefetch', query: 'Query', merge: 'Merge', formula: 'Formula', sample: 'Random sample', points: 'Fetch payloads', examples: 'Fetch example vectors',
  lookup: 'Group lookup', neighbours: 'Neighbours', count: 'Count', scroll: 'Scroll', delete: 'Delete',
};

export const stageTitle = ({ name }: Stage) => stageTitles[name] ?? name;

const strategyDescriptions: Record<Strategy, string> = {
  graph: 'searched the HNSW index',
  filtered_graph: 'searched the HNSW index with a filter',
  tenant_graph: 'searched the HNSW index of one tenant',
  disk_index: 'searched the disk-resident index',
  scan: 'ran a full scan',
  filtered_scan: 'scanned all vectors that match the filter',
  inverted_lists: 'searched the inverted index',
  payload_index: 'used only payload indexes',
  payloads: 'scanned the payloads',
  estimate: 'used a cardinality estimate',
  id_order: 'read points in ID order',
  value_order: 'read points in field order',
  by_id: 'retrieved points by ID',
};

export const describeStrategy = ({ strategy }: ShardReport) => (strategy === null ? 'runs an older version, which does not report query profiles' : (strategyDescriptions[strategy] ?? strategy));

/** Describes the work of a shard, with one sentence per non-zero counter. */
export function describeWork(shard: ShardReport): string[] {
  const { matches, indexes = [], points_scored: scored = 0, vectors_read: vectors = 0, payloads_read: payloads = 0 } = shard;
  const sentences: string[] = [];
  if (indexes.length > 0) sentences.push(`Payload index on ${indexes.map(({ field }) => `\`${field}\``).join(', ')}`);
  if (matches) {
    const { estimated, found, complete } = matches;
    const actual = complete ? pluralize(found, 'match', 'matches') : `At least ${pluralize(found, 'match', 'matches')}`;
    sentences.push(estimated === found ? actual : `${actual}, estimated ${count(estimated)}`);
  }
  if (scored > 0) sentences.push(`${pluralize(scored, 'vector')} scored${vectors > 0 && vectors !== scored ? `, ${count(vectors)} at full precision` : ''}`);
  else if (vectors > 0) sentences.push(`${pluralize(vectors, 'vector')} read`);
  if (payloads > 0) sentences.push(`${pluralize(payloads, 'payload')} read`);
  return sentences;
}

/** A missing payload index has no noticeable cost until a request reads this many payloads. */
const largePayloadScan = 1000;
/** The server gives advice about a full scan once a stage reads this many vectors. */
const largeVectorScan = 10_000;

/** Returns whether the advice deserves a warning: the request scanned many payloads or vectors, or a peer could not report its work. */
export function isCostly({ stages }: Explanation): boolean {
  const reports = stages.flatMap(({ shards }) => shards);
  const payloads = reports.reduce((sum, shard) => sum + (shard.without_index?.length ? (shard.payloads_read ?? 0) : 0), 0);
  const scannedVectors = ({ shards }: Stage) => shards.reduce((sum, shard) => sum + (shard.strategy === 'scan' ? (shard.vectors_read ?? 0) : 0), 0);
  return payloads >= largePayloadScan
    || stages.some((stage) => scannedVectors(stage) >= largeVectorScan)
    || reports.some((shard) => shard.strategy === null && shard.peer_id !== undefined);
}

/** Returns the filtered fields that have no payload index. */
export function missingIndexes(explain: Explanation): string[] {
  return [...new Set(explain.stages.flatMap(({ shards }) => shards.flatMap(({ without_index: missing = [] }) => missing)))];
}
