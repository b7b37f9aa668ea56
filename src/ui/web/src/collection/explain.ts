// SPDX-License-Identifier: Apache-2.0
/** What the server says with `"explain": true`, and the same in words. */
import { count, many } from '../ui/format';

export type Strategy =
  | 'graph' | 'filtered_graph' | 'scan' | 'filtered_scan' | 'inverted_lists' | 'payload_index' | 'payloads' | 'estimate' | 'id_order' | 'value_order' | 'by_id';

export interface ShardReport {
  peer_id?: number;
  shard_id: number;
  /** `null` where the peer runs an older version. */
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
  prefetch: 'Searches to be merged', query: 'Search', merge: 'Merge', formula: 'Formula', sample: 'Draw by lot', points: 'Payloads of the hits', examples: 'Vectors of the examples',
  lookup: 'Points of the groups', neighbours: 'Neighbours', count: 'Count', scroll: 'Points', delete: 'Deletion',
};

export const stageTitle = ({ name }: Stage) => stageTitles[name] ?? name;

const strategyTitles: Record<Strategy, string> = {
  graph: 'walked the graph',
  filtered_graph: 'walked the graph, among the points that the filter leaves',
  scan: 'compared all vectors',
  filtered_scan: 'compared all vectors that the filter leaves',
  inverted_lists: 'looked the words up',
  payload_index: 'answered from payload indexes',
  payloads: 'read payloads one after the other',
  estimate: 'estimated, and read nothing',
  id_order: 'took points in the order of their ids',
  value_order: 'took points in the order of the field',
  by_id: 'took the points by their ids',
};

export const strategyWords = ({ strategy }: ShardReport) => (strategy === null ? 'runs an older version, which does not tell' : (strategyTitles[strategy] ?? strategy));

/** What a shard did, each thing a sentence; what it did not do is left out. */
export function workWords(shard: ShardReport): string[] {
  const { matches, indexes = [], points_scored: scored = 0, vectors_read: vectors = 0, payloads_read: payloads = 0 } = shard;
  const words: string[] = [];
  if (indexes.length > 0) words.push(`Index on ${indexes.map(({ field }) => `\`${field}\``).join(', ')}`);
  if (matches) {
    const { estimated, found, complete } = matches;
    const real = complete ? many(found, 'match', 'matches') : `${count(found)} seen to match`;
    words.push(estimated === found ? real : `${real}, estimated ${count(estimated)}`);
  }
  if (scored > 0) words.push(`${many(scored, 'vector')} compared${vectors > 0 && vectors !== scored ? `, ${count(vectors)} of them whole` : ''}`);
  else if (vectors > 0) words.push(`${many(vectors, 'vector')} read`);
  if (payloads > 0) words.push(`${many(payloads, 'payload')} read`);
  return words;
}

/** Below it a missing index costs nothing that one notices. */
const manyPayloads = 1000;

/** Whether the advice is worth a person's attention now. */
export function isCostly({ advice, stages }: Explanation): boolean {
  const read = stages.flatMap(({ shards }) => shards).reduce((sum, shard) => sum + (shard.without_index?.length ? (shard.payloads_read ?? 0) : 0), 0);
  return read >= manyPayloads || advice.some((sentence) => !sentence.startsWith('no index on'));
}

/** Fields of the filter that payloads had to be read for. */
export function missingIndexes(explain: Explanation): string[] {
  return [...new Set(explain.stages.flatMap(({ shards }) => shards.flatMap(({ without_index: missing = [] }) => missing)))];
}
