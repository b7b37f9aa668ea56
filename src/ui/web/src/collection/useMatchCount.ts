// SPDX-License-Identifier: Apache-2.0
/** Counts the points that match a filter, and returns the explain report of that count. */
import { sendForBody } from '../api/client';
import { path } from '../api/request';
import { useRequest } from '../api/useRequest';
import type { Explanation } from './explain';
import type { Filter } from './filter/filter';

interface CountResponse { result: { count: number }; explain?: Explanation }

export function useMatchCount(collection: string, filter: Filter | undefined) {
  const request = { method: 'POST' as const, path: path('collections', collection, 'points', 'count'), body: { filter, exact: true, explain: true } };
  const { data, reload } = useRequest<CountResponse>(filter && request, { fetch: sendForBody });
  return { count: data?.result.count, explain: data?.explain, reload };
}
