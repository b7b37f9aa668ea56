// SPDX-License-Identifier: Apache-2.0
/** Points, page after page as somebody scrolls. Of each only the columns that are shown are asked for, and of long values only the beginning is kept. */
import { useCallback, useEffect, useRef, useState } from 'react';
import { sendRaw, ApiError, errorWords } from '../../api/client';
import { jsonText } from '../../api/json';
import { path, type ApiRequest } from '../../api/request';
import { valueAt, type Payload } from '../fields';
import type { Filter } from '../filter/filter';
import type { PointId } from './point';

export interface PointRow {
  /** Its place, so that a point that a list names twice is two rows. */
  place: number;
  id: PointId;
  cells: Record<string, unknown>;
}

interface Asked {
  collection: string;
  filter?: Filter;
  columns: readonly string[];
  /** A field, with `-` in front for the largest first. */
  order: string;
  /** The id to begin with. */
  from?: PointId;
}

interface Told { result: { points: { id: PointId; payload?: Payload }[]; next_page_offset?: PointId | null } }

const wantedBytes = 300_000;
const longestCell = 300;

function short(value: unknown): unknown {
  if (typeof value === 'string') return value.length > longestCell ? `${value.slice(0, longestCell)}…` : value;
  if (typeof value !== 'object' || value === null) return value;
  const text = jsonText(value);
  return text.length > longestCell ? `${text.slice(0, longestCell)}…` : value;
}

export function pageRequest({ collection, filter, columns, order }: Asked, limit: number, offset: PointId | undefined): ApiRequest {
  const common = { filter, limit, offset, with_payload: columns.length > 0 ? columns : false };
  if (order === '') return { method: 'POST', path: path('collections', collection, 'points', 'scroll'), body: common };
  const query = { order_by: { key: order.replace(/^-/, ''), direction: order.startsWith('-') ? 'desc' : 'asc' } };
  return { method: 'POST', path: path('collections', collection, 'points', 'query'), body: { query, ...common } };
}

/** With `undefined` nothing is asked yet. */
export function usePages(asked: Asked | undefined) {
  const name = asked === undefined ? '' : jsonText(asked);
  const [state, setState] = useState<{ name: string; rows: PointRow[]; next?: PointId; error?: ApiError; isDone: boolean }>({ name: '', rows: [], isDone: false });
  const [turn, setTurn] = useState(0);
  const running = useRef<AbortController>(undefined);
  const size = useRef(60);
  const latest = useRef({ asked, state });
  latest.current = { asked, state };

  const load = useCallback(async (isFirst: boolean, isRetry = false) => {
    const { asked: now, state: old } = latest.current;
    if (!now || (running.current && !isFirst)) return;
    // Who scrolls asks again and again; after a failure only a person does.
    if (old.error && !isFirst && !isRetry) return;
    running.current?.abort();
    const stop = new AbortController();
    running.current = stop;
    const rows = isFirst ? [] : old.rows;
    const begin = isFirst ? now.from : old.next;
    try {
      const answer = await sendRaw(pageRequest(now, size.current, begin), { signal: stop.signal });
      if (stop.signal.aborted) return;
      if (answer.status >= 300) throw new ApiError(errorWords(answer), answer.status);
      const { points, next_page_offset: next } = (answer.json as Told).result;
      const found = points.map(({ id, payload = {} }, index): PointRow => ({
        place: rows.length + index, id, cells: Object.fromEntries(now.columns.map((column) => [column, short(valueAt(payload, column))])),
      }));
      const isFull = points.length === size.current;
      // Large payloads come in small pages.
      const each = Math.max(1, answer.text.length / Math.max(1, points.length));
      const total = rows.length + found.length;
      size.current = Math.max(5, Math.min(500, Math.round(wantedBytes / each)));
      const following = now.order === '' ? (next ?? undefined) : isFull ? total : undefined;
      setState({ name: jsonText(now), rows: [...rows, ...found], next: following, isDone: following === undefined });
    } catch (error) {
      if (!stop.signal.aborted) setState({ name: jsonText(now), rows, next: begin, error: error as ApiError, isDone: false });
    }
    if (running.current === stop) running.current = undefined;
  }, []);

  useEffect(() => {
    void load(true);
    return () => {
      running.current?.abort();
      running.current = undefined;
    };
  }, [name, turn, load]);

  return {
    rows: state.rows,
    error: state.error,
    /** What is shown belongs to another question, or nothing is there yet. */
    isOld: name === '' || state.name !== name,
    isDone: state.isDone,
    more: useCallback(() => void load(false), [load]),
    /** After an error, from where it was. */
    retry: useCallback(() => void load(false, true), [load]),
    reload: useCallback(() => setTurn((old) => old + 1), []),
  };
}
