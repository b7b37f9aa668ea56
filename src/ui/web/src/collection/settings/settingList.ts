// SPDX-License-Identifier: Apache-2.0
/** The collection settings that can be updated at run time, and the request that updates them. */
import { path, type ApiRequest } from '../../api/request';
import type { CollectionInfo } from '../info';

type Json = Record<string, unknown>;

export interface Setting {
  /** The object in the request body that contains the setting. */
  section: 'hnsw_config' | 'optimizers_config' | 'params' | 'strict_mode_config';
  name: string;
  hint: string;
  kind: 'number' | 'fraction' | 'switch';
}

export interface SettingGroup { title: string; description: string; settings: Setting[] }

const settingIn = (section: Setting['section']) => (name: string, hint: string, kind: Setting['kind'] = 'number'): Setting => ({ section, name, hint, kind });
const hnsw = settingIn('hnsw_config');
const optimizer = settingIn('optimizers_config');
const params = settingIn('params');
const strictMode = settingIn('strict_mode_config');

export const settingGroups: readonly SettingGroup[] = [
  {
    title: 'HNSW index', description: 'The graph index for approximate nearest neighbour search. A change rebuilds the index.',
    settings: [
      hnsw('m', 'Edges per node. Higher values improve recall and use more memory.'),
      hnsw('ef_construct', 'Size of the candidate list during indexing. Higher values improve recall and slow down indexing.'),
      hnsw('payload_m', 'Edges per node in the graphs of large tenants. 0 disables these graphs.'),
      hnsw('full_scan_threshold', 'In KiB. If the vectors that match a filter are smaller than this, the search scans them instead of using the index.'),
    ],
  },
  {
    title: 'Optimizer', description: 'The optimizer builds indexes and removes deleted points in the background. Each shard is one segment.',
    settings: [
      optimizer('indexing_threshold', 'In KiB. A segment with less vector data gets no HNSW index. 0 disables indexing.'),
      optimizer('default_segment_number', 'Has no effect, because each shard is one segment.'),
      optimizer('max_segment_size', 'In KiB. Has no effect, because a segment grows with its shard.'),
      optimizer('deleted_threshold', 'Fraction of deleted points (0 to 1) at which a segment is vacuumed.', 'fraction'),
      optimizer('flush_interval_sec', 'Seconds between flushes to disk. The write-ahead log holds newer writes.'),
    ],
  },
  {
    title: 'Replication', description: 'How many replicas each shard has, and how many take part in a write or a read.',
    settings: [
      params('replication_factor', 'Replicas per shard. Applies to shards that are created from now on.'),
      params('write_consistency_factor', 'Replicas that must acknowledge a write before it succeeds.'),
      params('read_fan_out_factor', 'Additional replicas that each read queries in parallel. The first response is used.'),
    ],
  },
  {
    title: 'Strict mode', description: 'Strict mode rejects requests that could slow down other clients.',
    settings: [
      strictMode('enabled', 'The other limits apply only while strict mode is on.', 'switch'),
      strictMode('max_query_limit', 'Maximum limit of a query.'),
      strictMode('max_timeout', 'Maximum timeout of a request, in seconds.'),
      strictMode('unindexed_filtering_retrieve', 'Reads that filter on unindexed fields. Such filters scan every payload.', 'switch'),
      strictMode('unindexed_filtering_update', 'Updates and deletions that filter on unindexed fields.', 'switch'),
      strictMode('search_allow_exact', 'Exact searches, which scan all vectors.', 'switch'),
      strictMode('search_max_hnsw_ef', 'Maximum hnsw_ef of a search.'),
      strictMode('filter_max_conditions', 'Maximum number of conditions in a filter.'),
      strictMode('upsert_max_batchsize', 'Maximum number of points in an upsert.'),
      strictMode('read_rate_limit', 'Maximum reads per minute on each replica.'),
      strictMode('write_rate_limit', 'Maximum writes per minute on each replica.'),
      strictMode('max_points_count', 'Maximum number of points in the collection.'),
    ],
  },
];

export const idOf = ({ section, name }: Setting) => `${section}.${name}`;

export function currentValue({ config }: CollectionInfo, { section, name }: Setting): unknown {
  const values: Json = { hnsw_config: config.hnsw_config, optimizers_config: config.optimizer_config, params: config.params, strict_mode_config: config.strict_mode_config ?? {} }[section];
  return values[name] ?? undefined;
}

export const quantizations = {
  none: { title: 'None', description: 'Searches use the original vectors, at 4 bytes per dimension.', config: 'Disabled' },
  scalar: { title: 'Scalar (int8)', description: 'Uses 1/4 of the memory, with almost the same recall.', config: { scalar: { type: 'int8', memory: 'pinned' } } },
  turbo: { title: 'Turbo (4 bits per dimension)', description: 'Uses 1/8 of the memory.', config: { turbo: { memory: 'pinned' } } },
  binary: { title: 'Binary (1 bit per dimension)', description: 'Uses 1/32 of the memory. Suits vectors with 1,000 or more dimensions.', config: { binary: { memory: 'pinned' } } },
  product: { title: 'Product (x16)', description: 'Uses 1/16 of the memory, but is slower and less accurate.', config: { product: { compression: 'x16', memory: 'pinned' } } },
} as const;

export type Quantization = keyof typeof quantizations;

export function currentQuantization({ config }: CollectionInfo): Quantization {
  const [kind] = Object.keys(config.quantization_config ?? {});
  return kind !== undefined && kind in quantizations ? (kind as Quantization) : 'none';
}

/** Builds a request with only the changed settings. Returns `undefined` if nothing has changed. */
export function settingsRequest(collection: string, changes: ReadonlyMap<Setting, unknown>, quantization: Quantization | undefined): ApiRequest | undefined {
  const body: Record<string, Json | string> = {};
  for (const [{ section, name }, value] of changes) body[section] = { ...(body[section] as Json | undefined), [name]: value };
  if (quantization) body.quantization_config = quantizations[quantization].config;
  return Object.keys(body).length === 0 ? undefined : { method: 'PATCH', path: path('collections', collection), body };
}
