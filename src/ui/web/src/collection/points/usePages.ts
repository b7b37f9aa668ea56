// SPDX-License-Identifier: Apache-2.0
/** Points, page after page as somebody scrolls. Of each only the columns that are shown are asked for, and of long values only the beginning is kept. */
import { useCallback, useEffect, useRef, useState } from 'react';
import { sendRaw, ApiError, responseErrorMessage } from '../../api/client';
import { jsonText } from '../../api/json';
import { path, type ApiRequest } from '../../api/request';
import { valueAt, type Payload } from '../fields';
import type { Filter } from '../filter/filter';
import type { PointId } from './point';

export interface PointRow {
  /** Its place, so that a point that a list names twice is two rows. */
  position: number;
  id: PointId;
  cells: Record<string, unknown>;
}

interface PageQuery {
  collection: string;
  filter?: Filter;
  columns: readonly string[];
  /** A field, with `-` in front for the largest first. */
  order: string;
  /** The id to begin with. */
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

/** With `undefined` nothing is asked yet. */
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
    // Who scrolls asks again and again; after a failure only a person does.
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
      // Large payloads come in small pages.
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
    /** What is shown belongs to another question, or nothing is there yet. */
    isStale: queryKey === '' || state.queryKey !== queryKey,
    isDone: state.isDone,
    loadMore: useCallback(() => void load(false), [load]),
    /** After an error, from where it was. */
    retry: useCallback(() => void load(false, true), [load]),
    reload: useCallback(() => setGeneration((old) => old + 1), []),
  };
}
