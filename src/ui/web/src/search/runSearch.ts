// SPDX-License-Identifier: Apache-2.0
/** Sends a query and flattens its response into ranked rows. */
import { sendForBody, type SendOptions } from '../api/client';
import type { ApiRequest } from '../api/request';
import type { Explanation } from '../collection/explain';
import type { Payload } from '../collection/fields';
import type { PointId } from '../collection/points/point';
import { searchRequest, type QueryBody } from './query';

export interface ScoredPoint { id: PointId; score: number; payload?: Payload; order_value?: unknown }

export interface Hit extends ScoredPoint {
  rank: number;
  /** The `group_by` value of the hit's group. */
  group?: string | number;
}

export interface SearchResult { hits: Hit[]; explain?: Explanation; seconds: number }

interface QueryResponse {
  result: { points: ScoredPoint[] } | { groups: { id: string | number; hits: ScoredPoint[] }[] };
  time: number;
  explain?: Explanation;
}

/** Sends a request that `searchRequest` built, with `explain: true` added. */
export async function fetchSearch(request: ApiRequest, options: SendOptions): Promise<SearchResult> {
  const { result, time, explain } = await sendForBody<QueryResponse>({ ...request, body: { ...(request.body as QueryBody), explain: true } }, options);
  const points = 'points' in result ? result.points : result.groups.flatMap(({ id, hits }) => hits.map((hit) => ({ ...hit, group: id })));
  return { hits: points.map((hit, index) => ({ ...hit, rank: index + 1 })), explain, seconds: time };
}

export const runSearch = (collection: string, body: QueryBody, options: SendOptions) => fetchSearch(searchRequest(collection, body), options);
