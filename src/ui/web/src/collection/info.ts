// SPDX-License-Identifier: Apache-2.0
/** What a collection is: its vectors, the indexes of its payload, its settings. */
import { useMemo } from 'react';
import { path } from '../api/request';
import { useAnswer } from '../api/useRequest';

export interface IndexInfo { data_type: string; params?: Record<string, unknown>; points: number }

export interface DenseParams extends Record<string, unknown> {
  size: number;
  distance: string;
  multivector_config?: unknown;
}

export interface CollectionInfo {
  status: 'green' | 'yellow' | 'grey' | 'red';
  optimizer_status: 'ok' | { error: string };
  points_count: number;
  indexed_vectors_count: number;
  segments_count: number;
  payload_schema: Record<string, IndexInfo>;
  config: {
    params: { vectors?: DenseParams | Record<string, DenseParams>; sparse_vectors?: Record<string, Record<string, unknown>> } & Record<string, unknown>;
    hnsw_config: Record<string, unknown>;
    optimizer_config: Record<string, unknown>;
    quantization_config?: Record<string, unknown> | null;
    strict_mode_config?: Record<string, unknown>;
  };
}

/** A kind of vector that the points have. The one without a name is called ''. */
export interface VectorKind {
  name: string;
  /** Absent for sparse vectors. */
  size?: number;
  distance?: string;
  isSparse: boolean;
  isMulti: boolean;
  /** Sparse, with weights by how rare a word is: made for BM25, which the server computes itself. */
  isForWords: boolean;
}

export function vectorKinds(info: CollectionInfo): VectorKind[] {
  const { vectors = {}, sparse_vectors: sparse = {} } = info.config.params;
  const dense = typeof vectors.size === 'number' ? { '': vectors as DenseParams } : (vectors as Record<string, DenseParams>);
  return [
    ...Object.entries(dense).map(([name, { size, distance, multivector_config: multi }]) => ({
      name, size, distance, isSparse: false, isMulti: multi != null, isForWords: false,
    })),
    ...Object.entries(sparse).map(([name, { modifier }]) => ({ name, isSparse: true, isMulti: false, isForWords: modifier === 'idf' })),
  ];
}

export const vectorTitle = ({ name, size, isSparse }: VectorKind) => `${name === '' ? 'default vector' : name}${isSparse ? ' (sparse)' : ` (${size})`}`;

export function useInfo(collection: string) {
  const answer = useAnswer<CollectionInfo>({ method: 'GET', path: path('collections', collection) }, { every: 10_000 });
  const vectors = useMemo(() => (answer.data ? vectorKinds(answer.data) : []), [answer.data]);
  return { ...answer, vectors };
}
