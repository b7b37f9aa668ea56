// SPDX-License-Identifier: Apache-2.0
/** `GET /collections/NAME`: the status, vectors, payload schema and configuration of a collection. */
import { useMemo } from 'react';
import { path } from '../api/request';
import { useRequest } from '../api/useRequest';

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

/** Describes one dense or sparse vector of a collection. The default vector has the name ''. */
export interface VectorKind {
  name: string;
  /** Absent for sparse vectors. */
  size?: number;
  distance?: string;
  isSparse: boolean;
  isMulti: boolean;
  /** True for a sparse vector with the `idf` modifier. The UI assumes that it holds BM25 vectors, which the server computes from text. */
  isBm25: boolean;
}

export function vectorKinds(info: CollectionInfo): VectorKind[] {
  const { vectors = {}, sparse_vectors: sparse = {} } = info.config.params;
  const dense = typeof vectors.size === 'number' ? { '': vectors as DenseParams } : (vectors as Record<string, DenseParams>);
  return [
    ...Object.entries(dense).map(([name, { size, distance, multivector_config: multi }]) => ({
      name, size, distance, isSparse: false, isMulti: multi != null, isBm25: false,
    })),
    ...Object.entries(sparse).map(([name, { modifier }]) => ({ name, isSparse: true, isMulti: false, isBm25: modifier === 'idf' })),
  ];
}

export const vectorTitle = ({ name, size, isSparse }: VectorKind) => `${name === '' ? 'default vector' : name}${isSparse ? ' (sparse)' : ` (${size})`}`;

export function useCollectionInfo(collection: string) {
  const response = useRequest<CollectionInfo>({ method: 'GET', path: path('collections', collection) }, { refreshMs: 10_000 });
  const vectors = useMemo(() => (response.data ? vectorKinds(response.data) : []), [response.data]);
  return { ...response, vectors };
}
