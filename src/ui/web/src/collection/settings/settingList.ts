// SPDX-License-Identifier: Apache-2.0
/** Settings that can be changed while a collection is used, and the request that changes them. */
import { path, type ApiRequest } from '../../api/request';
import type { CollectionInfo } from '../info';

type Json = Record<string, unknown>;

export interface Setting {
  /** Its part of the request, and its name there. */
  part: 'hnsw_config' | 'optimizers_config' | 'params' | 'strict_mode_config';
  name: string;
  title: string;
  hint: string;
  kind: 'number' | 'share' | 'switch';
}

export interface SettingGroup { title: string; about: string; settings: Setting[] }

const of = (part: Setting['part']) => (name: string, title: string, hint: string, kind: Setting['kind'] = 'number'): Setting => ({ part, name, title, hint, kind });
const graph = of('hnsw_config');
const optimizer = of('optimizers_config');
const general = of('params');
const limit = of('strict_mode_config');

export const settingGroups: readonly SettingGroup[] = [
  {
    title: 'Graph', about: 'What searches walk along. A change builds it anew.',
    settings: [
      graph('m', 'Links of each vector (m)', 'More find better, and take more memory'),
      graph('ef_construct', 'Width while building', 'More find better, and build longer'),
      graph('payload_m', 'payload_m', 'Does not change the index. With m = 0, strict mode requires it to be above 0'),
      graph('full_scan_threshold', 'Compare all below (KiB)', 'What a filter leaves of vectors that is quicker to compare one by one'),
    ],
  },
  {
    title: 'Optimizer', about: 'Builds indexes and removes deleted points in the background. Each shard is one segment.',
    settings: [
      optimizer('indexing_threshold', 'Graph from (KiB)', 'Segments with fewer vectors have none; 0: no graphs at all'),
      optimizer('default_segment_number', 'default_segment_number', 'No effect: each shard is one segment'),
      optimizer('max_segment_size', 'max_segment_size (KiB)', 'No effect: a segment grows with its shard'),
      optimizer('deleted_threshold', 'Tidy up from', 'Part of a segment that is deleted, 0 to 1', 'share'),
      optimizer('flush_interval_sec', 'Write to the disk every (s)', 'The log holds what is younger'),
    ],
  },
  {
    title: 'Copies', about: 'How many peers have each point, and how many must confirm a write.',
    settings: [
      general('replication_factor', 'Copies of each shard', 'For shards that are made from now on'),
      general('write_consistency_factor', 'Confirmed by', 'Copies that must have a write before it is answered'),
      general('read_fan_out_factor', 'Asked besides', 'Further copies that are asked at once; the first answer counts'),
    ],
  },
  {
    title: 'Strict mode', about: 'Refuses requests that could slow down everybody else.',
    settings: [
      limit('enabled', 'Strict mode', 'Without it, the limits below do nothing', 'switch'),
      limit('max_query_limit', 'Hits of a search', 'At most'),
      limit('max_timeout', 'Time of a request (s)', 'At most'),
      limit('unindexed_filtering_retrieve', 'Search by fields without index', 'Such filters read every payload', 'switch'),
      limit('unindexed_filtering_update', 'Change by fields without index', 'The same for changes and deletions', 'switch'),
      limit('search_allow_exact', 'Exact searches', 'They compare all vectors', 'switch'),
      limit('search_max_hnsw_ef', 'Width of a search (ef)', 'At most'),
      limit('filter_max_conditions', 'Conditions in a filter', 'At most'),
      limit('upsert_max_batchsize', 'Points in a request', 'At most'),
      limit('read_rate_limit', 'Reads a minute', 'Of each copy of a shard'),
      limit('write_rate_limit', 'Writes a minute', 'Of each copy of a shard'),
      limit('max_points_count', 'Points in the collection', 'At most'),
    ],
  },
];

export const idOf = ({ part, name }: Setting) => `${part}.${name}`;

export function currentValue({ config }: CollectionInfo, { part, name }: Setting): unknown {
  const told: Json = { hnsw_config: config.hnsw_config, optimizers_config: config.optimizer_config, params: config.params, strict_mode_config: config.strict_mode_config ?? {} }[part];
  return told[name] ?? undefined;
}

export const quantizations = {
  none: { title: 'none', about: 'Whole vectors, 4 bytes a number', config: 'Disabled' },
  scalar: { title: 'scalar: one byte a number', about: 'A quarter of the memory, nearly the same hits', config: { scalar: { type: 'int8', memory: 'pinned' } } },
  turbo: { title: 'turbo: four bits a number', about: 'An eighth of the memory', config: { turbo: { memory: 'pinned' } } },
  binary: { title: 'binary: one bit a number', about: 'A 32nd of the memory; for vectors of 1,000 numbers and more', config: { binary: { memory: 'pinned' } } },
  product: { title: 'product: 16 numbers in 4 bytes', about: 'A sixteenth of the memory; slower, and less exact', config: { product: { compression: 'x16', memory: 'pinned' } } },
} as const;

export type Quantization = keyof typeof quantizations;

export function currentQuantization({ config }: CollectionInfo): Quantization {
  const [kind] = Object.keys(config.quantization_config ?? {});
  return kind !== undefined && kind in quantizations ? (kind as Quantization) : 'none';
}

/** Only what was changed; nothing where nothing was. */
export function settingsRequest(collection: string, changes: ReadonlyMap<Setting, unknown>, quantization: Quantization | undefined): ApiRequest | undefined {
  const body: Record<string, Json | string> = {};
  for (const [{ part, name }, value] of changes) body[part] = { ...(body[part] as Json | undefined), [name]: value };
  if (quantization) body.quantization_config = quantizations[quantization].config;
  return Object.keys(body).length === 0 ? undefined : { method: 'PATCH', path: path('collections', collection), body };
}
