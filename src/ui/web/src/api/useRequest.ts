// SPDX-License-Identifier: Apache-2.0
/** Loads server data for components with stale-while-revalidate caching. Components that make the same request share one fetch and one polling timer. */
import { useCallback, useMemo, useSyncExternalStore } from 'react';
import { jsonText } from './json';
import { apiKey } from './apiKey';
import { send, type ApiError, type SendOptions } from './client';
import type { ApiRequest } from './request';

export interface RequestState<T> {
  data: T | undefined;
  error: ApiError | undefined;
  /** True until the first response or error arrives. */
  loading: boolean;
  reload: () => void;
}

type Fetch<T> = (request: ApiRequest, options: SendOptions) => Promise<T>;

interface Options<T> {
  /** The polling interval in milliseconds. It is ten times as long while the browser tab is hidden. */
  refreshMs?: number;
  /** A custom fetch function; the default returns `result`. Its identity is part of the cache key, so define it at module level. */
  fetch?: Fetch<T>;
}

interface State { data?: unknown; error?: ApiError }

const initialState: State = {};
const freshForMs = 1000;
/** The polling interval is at least this multiple of the server time of the last request, so that an open UI uses less than 0.5 % of a core. */
const backoffFactor = 500;

class SharedRequest {
  state = initialState;
  private readonly listeners = new Map<() => void, number>();
  private timer: number | undefined;
  private inFlight: AbortController | undefined;
  private respondedAt = -Infinity;
  private serverSeconds = 0;

  constructor(private readonly request: ApiRequest, private readonly fetch: Fetch<unknown>) {}

  subscribe(listener: () => void, refreshMs: number): () => void {
    this.listeners.set(listener, refreshMs);
    if (!this.inFlight) {
      if (performance.now() - this.respondedAt > freshForMs) void this.refresh();
      else this.scheduleRefresh();
    }
    return () => {
      this.listeners.delete(listener);
      if (this.listeners.size > 0) return;
      window.clearTimeout(this.timer);
      this.inFlight?.abort();
      this.inFlight = undefined;
    };
  }

  /** Fetches the data again. The previous data stays visible while the request is in flight, and also if it fails. */
  async refresh(): Promise<void> {
    this.inFlight?.abort();
    window.clearTimeout(this.timer);
    const controller = (this.inFlight = new AbortController());
    const isFirst = this.state === initialState;
    const serverTime = { seconds: 0 };
    let next: State;
    try {
      next = { data: await this.fetch(this.request, { signal: controller.signal, background: !isFirst, serverTime }) };
    } catch (error) {
      next = { data: this.state.data, error: error as ApiError };
    }
    if (controller.signal.aborted) return;
    this.inFlight = undefined;
    this.respondedAt = performance.now();
    this.serverSeconds = serverTime.seconds;
    this.state = next;
    this.listeners.forEach((_, listener) => listener());
    this.scheduleRefresh();
  }

  /** Called when the browser tab becomes visible. Data that went stale while the tab was hidden is refreshed immediately. */
  resume(): void {
    if (this.listeners.size === 0 || this.inFlight) return;
    if (performance.now() - this.respondedAt > this.intervalMs()) void this.refresh();
    else this.scheduleRefresh();
  }

  private intervalMs(): number {
    return Math.max(Math.min(...this.listeners.values()), this.serverSeconds * 1000 * backoffFactor);
  }

  private scheduleRefresh(): void {
    window.clearTimeout(this.timer);
    const refreshMs = this.intervalMs();
    if (refreshMs !== Infinity) this.timer = window.setTimeout(() => void this.refresh(), document.hidden ? refreshMs * 10 : refreshMs);
  }
}

const cache = new Map<string, SharedRequest>();
const maxCacheSize = 300;
const fetcherIds = new Map<unknown, number>();

document.addEventListener('visibilitychange', () => {
  if (!document.hidden) cache.forEach((shared) => shared.resume());
});

function sharedRequestFor(cacheKey: string, request: ApiRequest, fetch: Fetch<unknown>): SharedRequest {
  if (!fetcherIds.has(fetch)) fetcherIds.set(fetch, fetcherIds.size);
  const key = `${fetcherIds.get(fetch)} ${cacheKey}`;
  const shared = cache.get(key) ?? new SharedRequest(request, fetch);
  cache.delete(key);
  cache.set(key, shared);
  if (cache.size > maxCacheSize) cache.delete(cache.keys().next().value as string);
  return shared;
}

/** Sends nothing if `request` is undefined. */
export function useRequest<T>(request: ApiRequest | undefined, { refreshMs = Infinity, fetch = send }: Options<T> = {}): RequestState<T> {
  const cacheKey = request && `${apiKey()} ${request.method} ${request.path} ${jsonText(request.body) ?? ''}`;
  // eslint-disable-next-line react-hooks/exhaustive-deps -- cacheKey covers every part of the request
  const shared = useMemo(() => (cacheKey === undefined || !request ? undefined : sharedRequestFor(cacheKey, request, fetch)), [cacheKey, fetch]);
  const subscribe = useCallback((listener: () => void) => shared?.subscribe(listener, refreshMs) ?? (() => {}), [shared, refreshMs]);
  const { data, error } = useSyncExternalStore(subscribe, () => shared?.state ?? initialState);
  const reload = useCallback(() => void shared?.refresh(), [shared]);
  return { data: data as T | undefined, error, loading: shared !== undefined && data === undefined && error === undefined, reload };
}
