// SPDX-License-Identifier: Apache-2.0
/** Loads points page by page for infinite scrolling. To save memory, it fetches only the visible columns and truncates long values. */
import { useCallback, useEffect, useRef, useState } from 'react';
import { sendRaw, ApiError, responseErrorMessage } from '../../api/client';
import { jsonText } from '../../api/json';
import { path, type ApiRequest } from '../../api/request';
import { valueAt, type Payload } from '../fields';
import type { Filter } from '../filter/filter';
import type { PointId } from './point';

export interface PointRow {
  /** The row number. It serves as the row key, because an ordered list can contain the same point twice. */
  position: number;
  id: PointId;
  cells: Record<string, unknown>;
}

interface PageQuery {
  collection: string;
  filter?: Filter;
  columns: readonly string[];
  /** The field to order by, prefixed with `-` for descending order, or '' for ID order. */
  order: string;
  /** The point ID to start from. */
  from?: PointId;
}

interface PageResponse { result: { points: { id: PointId; payload?: Payload }[]; next_page_offset?: PointId | null } }

const targetPageBytes = 300_000;
const maxCellLength = 300;

function truncate(value: unknown): unknown {
  if (typeof value === 'string') return value.length > maxCellLength ? `${value.slice(0, maxCellLength)}…` : value;
  if (typeof value !== 'object' || value === null) return value;
  const text = jsonText(value);
  return text.length > maxCellLength ? `${text.slice(0, maxCellLength)}…` : value;
}

export function pageRequest({ collection, filter, columns, order }: PageQuery, limit: number, offset: PointId | undefined): ApiRequest {
  const common = { filter, limit, offset, with_payload: columns.length > 0 ? columns : false };
  if (order === '') return { method: 'POST', path: path('collections', collection, 'points', 'scroll'), body: common };
  const query = { order_by: { key: order.replace(/^-/, ''), direction: order.startsWith('-') ? 'desc' : 'asc' } };
  return { method: 'POST', path: path('collections', collection, 'points', 'query'), body: { query, ...common } };
}

/** Sends nothing while `pageQuery` is undefined. */
export function usePages(pageQuery: PageQuery | undefined) {
  const queryKey = pageQuery === undefined ? '' : jsonText(pageQuery);
  const [state, setState] = useState<{ queryKey: string; rows: PointRow[]; next?: PointId; error?: ApiError; isDone: boolean }>({ queryKey: '', rows: [], isDone: false });
  const [generation, setGeneration] = useState(0);
  const inFlight = useRef<AbortController>(undefined);
  const pageSize = useRef(60);
  const latest = useRef({ pageQuery, state });
  latest.current = { pageQuery, state };

  const load = useCallback(async (isFirst: boolean, isRetry = false) => {
    const { pageQuery: current, state: old } = latest.current;
    if (!current || (inFlight.current && !isFirst)) return;
    // Scrolling calls this repeatedly, so after an error only an explicit retry sends a request.
    if (old.error && !isFirst && !isRetry) return;
    inFlight.current?.abort();
    const controller = new AbortController();
    inFlight.current = controller;
    const rows = isFirst ? [] : old.rows;
    const offset = isFirst ? current.from : old.next;
    try {
      const response = await sendRaw(pageRequest(current, pageSize.current, offset), { signal: controller.signal });
      if (controller.signal.aborted) return;
      if (response.status >= 300) throw new ApiError(responseErrorMessage(response), response.status);
      const { points, next_page_offset: next } = (response.json as PageResponse).result;
      const newRows = points.map(({ id, payload = {} }, index): PointRow => ({
        position: rows.length + index, id, cells: Object.fromEntries(current.columns.map((column) => [column, truncate(valueAt(payload, column))])),
      }));
      const isFull = points.length === pageSize.current;
      // Adapt the page size to the payload size, so that responses stay near `targetPageBytes`.
      const bytesPerPoint = Math.max(1, response.text.length / Math.max(1, points.length));
      const total = rows.length + newRows.length;
      pageSize.current = Math.max(5, Math.min(500, Math.round(targetPageBytes / bytesPerPoint)));
      const nextOffset = current.order === '' ? (next ?? undefined) : isFull ? total : undefined;
      setState({ queryKey: jsonText(current), rows: [...rows, ...newRows], next: nextOffset, isDone: nextOffset === undefined });
    } catch (error) {
      if (!controller.signal.aborted) setState({ queryKey: jsonText(current), rows, next: offset, error: error as ApiError, isDone: false });
    }
    if (inFlight.current === controller) inFlight.current = undefined;
  }, []);

  useEffect(() => {
    void load(true);
    return () => {
      inFlight.current?.abort();
      inFlight.current = undefined;
    };
  }, [queryKey, generation, load]);

  return {
    rows: state.rows,
    error: state.error,
    /** True if the rows belong to a previous query, or if nothing has been loaded yet. */
    isStale: queryKey === '' || state.queryKey !== queryKey,
    isDone: state.isDone,
    loadMore: useCallback(() => void load(false), [load]),
    /** Retries the page that failed. */
    retry: useCallback(() => void load(false, true), [load]),
    reload: useCallback(() => setGeneration((old) => old + 1), []),
  };
}
