// SPDX-License-Identifier: Apache-2.0
/** Sends a search, and makes rows of its answer. */
import { sendForBody, type SendOptions } from '../api/client';
import type { ApiRequest } from '../api/request';
import type { Explanation } from '../collection/explain';
import type { Payload } from '../collection/fields';
import type { PointId } from '../collection/points/point';
import { searchRequest, type QueryBody } from './query';

export interface ScoredPoint { id: PointId; score: number; payload?: Payload; order_value?: unknown }

export interface Hit extends ScoredPoint {
  rank: number;
  /** The value that its group has in common. */
  group?: string | number;
}

export interface SearchResult { hits: Hit[]; explain?: Explanation; seconds: number }

interface QueryResponse {
  result: { points: ScoredPoint[] } | { groups: { id: string | number; hits: ScoredPoint[] }[] };
  time: number;
  explain?: Explanation;
}

/** The request is that of `searchRequest`; the explanation is asked for besides. */
export async function fetchSearch(request: ApiRequest, options: SendOptions): Promise<SearchResult> {
  const { result, time, explain } = await sendForBody<QueryResponse>({ ...request, body: { ...(request.body as QueryBody), explain: true } }, options);
  const points = 'points' in result ? result.points : result.groups.flatMap(({ id, hits }) => hits.map((hit) => ({ ...hit, group: id })));
  return { hits: points.map((hit, index) => ({ ...hit, rank: index + 1 })), explain, seconds: time };
}

export const runSearch = (collection: string, body: QueryBody, options: SendOptions) => fetchSearch(searchRequest(collection, body), options);
