// SPDX-License-Identifier: Apache-2.0
/** Explains why an expected point is missing from the search results. */
import { ApiError, send } from '../api/client';
import { jsonText } from '../api/json';
import { path } from '../api/request';
import { clauses, conditionsOf, describeCondition, groupOf, isEmptyFilter, type Condition, type Filter } from '../collection/filter/filter';
import type { PointId } from '../collection/points/point';
import { updateBody, kindOf, prefetchesOf, type QueryBody } from './query';
import { runSearch, type SearchResult } from './runSearch';

export async function explainMissingPoint(collection: string, body: QueryBody, result: SearchResult, id: PointId, signal: AbortSignal): Promise<string> {
  const hit = result.hits.find((item) => String(item.id) === String(id));
  if (hit) return `The point is in the results, at rank ${hit.rank}.`;
  try {
    await send({ method: 'GET', path: path('collections', collection, 'points', String(id)) }, { signal });
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return 'No point has this ID.';
    throw error;
  }
  const failed = await failedCondition(collection, body.filter ?? {}, id, signal);
  if (failed) return `The filter excludes the point: ${failed}.`;
  if (usesAsExample(body.query, id)) return 'The query uses the point as an example, and examples are excluded from the results.';
  if (prefetchesOf(body).length > 0 || kindOf(body) === 'all' || kindOf(body) === 'sample' || kindOf(body) === 'order') {
    return 'The point matches the filter, but other points rank higher.';
  }
  const singlePointQuery: QueryBody = updateBody(body, { filter: { must: [{ has_id: [id] }] }, limit: 1, offset: undefined, score_threshold: undefined, group_by: undefined, group_size: undefined });
  const { hits: [scored] } = await runSearch(collection, singlePointQuery, { signal });
  if (!scored) return 'The point does not have the queried vector, or its sparse vector has no index in common with the query.';
  const last = result.hits.at(-1);
  return `The point scores ${scored.score.toPrecision(4)}${last ? `, and the last result scores ${last.score.toPrecision(4)}` : ''}.`;
}

/** Describes the first condition that excludes the point. Returns `undefined` if the point matches the filter. */
async function failedCondition(collection: string, filter: Filter, id: PointId, signal: AbortSignal): Promise<string | undefined> {
  const matches = async (item: Filter) => {
    const body = { filter: { must: [{ has_id: [id] }, item] }, exact: true };
    return (await send<{ count: number }>({ method: 'POST', path: path('collections', collection, 'points', 'count'), body }, { signal })).count > 0;
  };
  if (isEmptyFilter(filter) || (await matches(filter))) return undefined;
  const describe = (condition: Condition) => (groupOf(condition) ? 'a group of conditions' : describeCondition(condition).join(' '));
  for (const clause of clauses) {
    const conditions = conditionsOf(filter, clause);
    if (clause === 'should') {
      if (conditions.length > 0 && !(await matches({ should: conditions }))) return `it matches none of the should conditions: ${conditions.map(describe).join(', ')}`;
      continue;
    }
    for (const condition of conditions) {
      if (!(await matches({ [clause]: [condition] }))) return clause === 'must' ? `it fails the must condition “${describe(condition)}”` : `it matches the must_not condition “${describe(condition)}”`;
    }
  }
  return 'it does not satisfy the conditions in combination';
}

function usesAsExample(query: unknown, id: PointId): boolean {
  if (typeof query !== 'object' || query === null) return query !== undefined && String(query) === String(id);
  if (Array.isArray(query) && query.length > 40) return false; // A long array is a vector, not a list of IDs.
  return jsonText(query).split(/[\s,:[\]{}"]+/).includes(String(id));
}
