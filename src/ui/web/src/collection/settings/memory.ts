// SPDX-License-Identifier: Apache-2.0
/** `GET /collections/NAME/memory`: what each part takes. */
export interface Use { disk_bytes: number; ram_bytes: number; cached_bytes: number; expected_cache_bytes: number }

interface VectorUse { name: string; storage: Use; index: Use; quantized?: Use }

export interface MemoryReport {
  total: Use;
  vectors: VectorUse[];
  sparse_vectors: VectorUse[];
  payload: Use;
  payload_index: ({ name: string } & Use)[];
  other: { id_tracker: Use };
}

export interface Part { title: string; use: Use }

/** What the system keeps of files besides is no part of it: it gives that up when programs want the room. */
export const inMemory = ({ ram_bytes: ram }: Use) => ram;

function sumOf(uses: readonly Use[]): Use {
  const sum = (key: keyof Use) => uses.reduce((total, use) => total + use[key], 0);
  return { disk_bytes: sum('disk_bytes'), ram_bytes: sum('ram_bytes'), cached_bytes: sum('cached_bytes'), expected_cache_bytes: sum('expected_cache_bytes') };
}

/** By kind, the largest first. */
export function partsOf(report: MemoryReport): Part[] {
  const named = (word: string) => ({ name, storage, index, quantized }: VectorUse): Part[] => {
    const begin = name === '' ? '' : `${name}: `;
    return [
      { title: `${begin}vectors`, use: storage },
      { title: `${begin}${word}`, use: index },
      ...(quantized ? [{ title: `${begin}quantized vectors`, use: quantized }] : []),
    ];
  };
  const vectors = [...report.vectors.flatMap(named('HNSW index')), ...report.sparse_vectors.flatMap(named('inverted index'))];
  return [
    ...vectors,
    { title: 'payloads', use: report.payload },
    { title: 'payload indexes', use: sumOf(report.payload_index) },
    { title: 'ID tracker', use: report.other.id_tracker },
  ]
    .filter(({ use }) => use.disk_bytes + inMemory(use) > 0)
    .sort((a, b) => inMemory(b.use) - inMemory(a.use) || b.use.disk_bytes - a.use.disk_bytes);
}
