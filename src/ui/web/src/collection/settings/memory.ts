// SPDX-License-Identifier: Apache-2.0
/** `GET /collections/NAME/memory`: the memory and disk usage of each storage component. */
export interface MemoryUsage { disk_bytes: number; ram_bytes: number; cached_bytes: number; expected_cache_bytes: number }

interface VectorUsage { name: string; storage: MemoryUsage; index: MemoryUsage; quantized?: MemoryUsage }

export interface MemoryReport {
  total: MemoryUsage;
  vectors: VectorUsage[];
  sparse_vectors: VectorUsage[];
  payload: MemoryUsage;
  payload_index: ({ name: string } & MemoryUsage)[];
  other: { id_tracker: MemoryUsage };
}

export interface StorageComponent { title: string; usage: MemoryUsage }

/** Excludes the page cache, which the operating system evicts under memory pressure. */
export const ramBytes = ({ ram_bytes: ram }: MemoryUsage) => ram;

function sumOf(usages: readonly MemoryUsage[]): MemoryUsage {
  const sum = (key: keyof MemoryUsage) => usages.reduce((total, usage) => total + usage[key], 0);
  return { disk_bytes: sum('disk_bytes'), ram_bytes: sum('ram_bytes'), cached_bytes: sum('cached_bytes'), expected_cache_bytes: sum('expected_cache_bytes') };
}

/** Lists the non-empty components, largest first. */
export function componentsOf(report: MemoryReport): StorageComponent[] {
  const vectorComponents = (indexName: string) => ({ name, storage, index, quantized }: VectorUsage): StorageComponent[] => {
    const prefix = name === '' ? '' : `${name}: `;
    return [
      { title: `${prefix}vectors`, usage: storage },
      { title: `${prefix}${indexName}`, usage: index },
      ...(quantized ? [{ title: `${prefix}quantized vectors`, usage: quantized }] : []),
    ];
  };
  const vectors = [...report.vectors.flatMap(vectorComponents('HNSW index')), ...report.sparse_vectors.flatMap(vectorComponents('inverted index'))];
  return [
    ...vectors,
    { title: 'payloads', usage: report.payload },
    { title: 'payload indexes', usage: sumOf(report.payload_index) },
    { title: 'ID tracker', usage: report.other.id_tracker },
  ]
    .filter(({ usage }) => usage.disk_bytes + ramBytes(usage) > 0)
    .sort((a, b) => ramBytes(b.usage) - ramBytes(a.usage) || b.usage.disk_bytes - a.usage.disk_bytes);
}
