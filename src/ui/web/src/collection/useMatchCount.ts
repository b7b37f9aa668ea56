// SPDX-License-Identifier: Apache-2.0
/** How many points a filter leaves, and what it cost to find out. */
import { sendWhole } from '../api/client';
import { path } from '../api/request';
import { useAnswer } from '../api/useRequest';
import type { Explanation } from './explain';
import type { Filter } from './filter/filter';

interface Counted { result: { count: number }; explain?: Explanation }

export function useMatches(collection: string, filter: Filter | undefined) {
  const request = { method: 'POST' as const, path: path('collections', collection, 'points', 'count'), body: { filter, exact: true, explain: true } };
  const { data, reload } = useAnswer<Counted>(filter && request, { fetch: sendWhole });
  return { count: data?.result.count, explain: data?.explain, reload };
}
