// SPDX-License-Identifier: Apache-2.0
/** Sends a search, and makes rows of its answer. */
import { sendWhole, type SendOptions } from '../api/client';
import type { ApiRequest } from '../api/request';
import type { Explanation } from '../collection/explain';
import type { Payload } from '../collection/fields';
import type { PointId } from '../collection/points/point';
import { searchRequest, type Body } from './query';

export interface ScoredPoint { id: PointId; score: number; payload?: Payload; order_value?: unknown }

export interface Hit extends ScoredPoint {
  place: number;
  /** The value that its group has in common. */
  group?: string | number;
}

export interface Answer { hits: Hit[]; explain?: Explanation; seconds: number }

interface Told {
  result: { points: ScoredPoint[] } | { groups: { id: string | number; hits: ScoredPoint[] }[] };
  time: number;
  explain?: Explanation;
}

/** The request is that of `searchRequest`; the explanation is asked for besides. */
export async function askSearch(request: ApiRequest, options: SendOptions): Promise<Answer> {
  const { result, time, explain } = await sendWhole<Told>({ ...request, body: { ...(request.body as Body), explain: true } }, options);
  const found = 'points' in result ? result.points : result.groups.flatMap(({ id, hits }) => hits.map((hit) => ({ ...hit, group: id })));
  return { hits: found.map((hit, index) => ({ ...hit, place: index + 1 })), explain, seconds: time };
}

export const search = (collection: string, body: Body, options: SendOptions) => askSearch(searchRequest(collection, body), options);
