// SPDX-License-Identifier: Apache-2.0
import { useMemo } from 'react';
import { jsonText } from '../api/json';
import { path } from '../api/request';
import { useRequest } from '../api/useRequest';
import { inferFields, type Payload } from './fields';
import type { CollectionInfo } from './info';

interface SampleResponse { points: { payload?: Payload }[] }

/** Infers the payload fields from one random sample, which is more representative than the first points by ID. */
export function useFields(collection: string, info: CollectionInfo | undefined) {
  const request = { method: 'POST' as const, path: path('collections', collection, 'points', 'query'), body: { query: { sample: 'random' }, limit: 12, with_payload: true } };
  const { data, loading, reload } = useRequest<SampleResponse>(info && info.points_count > 0 ? request : undefined);
  const schema = jsonText(info?.payload_schema ?? {});
  const fields = useMemo(
    () => inferFields((data?.points ?? []).map(({ payload = {} }) => payload), JSON.parse(schema) as CollectionInfo['payload_schema']),
    [data, schema],
  );
  return { fields, loading, reload };
}
