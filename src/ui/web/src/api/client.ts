// SPDX-License-Identifier: Apache-2.0
/** The HTTP client for the server that serves the UI. It records recent requests for the request log. */
import { jsonText, parseJson } from './json';
import { apiKey } from './apiKey';
import { apiPrefix } from './prefix';
import { asCurl, type ApiRequest } from './request';

export class ApiError extends Error {
  constructor(
    message: string,
    /** The HTTP status, or 0 if no response arrived. */
    readonly status: number,
  ) {
    super(message);
    this.name = 'ApiError';
  }
}

export interface ApiResponse {
  status: number;
  headers: Headers;
  /** The raw response body. */
  text: string;
  /** The parsed body, or undefined if the body is not JSON. */
  json: unknown;
  milliseconds: number;
}

export interface SendOptions {
  signal?: AbortSignal;
  /** Marks a request that the user did not trigger, such as a poll. The request log hides these by default. */
  background?: boolean;
  /** Accumulates the server-side `time` of all requests that share these options. */
  serverTime?: { seconds: number };
}

export interface LoggedRequest {
  id: number;
  at: Date;
  request: ApiRequest;
  background: boolean;
  status?: number;
  milliseconds?: number;
  bytes?: number;
  error?: string;
}

const maxLogEntries = 200;
let logEntries: readonly LoggedRequest[] = [];
let lastId = 0;
const listeners = new Set<() => void>();

export const requestLog = {
  get: () => logEntries,
  clear: () => replaceLog([]),
  subscribe: (listener: () => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
};

function replaceLog(entries: readonly LoggedRequest[]): void {
  logEntries = entries;
  listeners.forEach((listener) => listener());
}

function logRequest(request: ApiRequest, background: boolean): (outcome: Partial<LoggedRequest>) => void {
  const id = ++lastId;
  replaceLog([{ id, at: new Date(), request, background }, ...logEntries].slice(0, maxLogEntries));
  return (outcome) => replaceLog(logEntries.map((entry) => (entry.id === id ? { ...entry, ...outcome } : entry)));
}

/** Called on status 401, which means that the API key is missing or invalid. */
let unauthorizedHandler: (error: ApiError) => void = () => {};
export function onUnauthorized(handler: (error: ApiError) => void): void {
  unauthorizedHandler = handler;
}

export function headersFor(request: ApiRequest): Record<string, string> {
  const headers: Record<string, string> = {};
  if (apiKey() !== '') headers['api-key'] = apiKey();
  if (request.body !== undefined) headers['Content-Type'] = 'application/json';
  return headers;
}

/** Returns the response regardless of its status. Throws only if no response arrives. */
export async function sendRaw(request: ApiRequest, options: SendOptions = {}): Promise<ApiResponse> {
  const finish = logRequest(request, options.background ?? false);
  const startedAt = performance.now();
  try {
    const response = await fetch(apiPrefix + request.path, {
      method: request.method,
      headers: headersFor(request),
      body: request.body === undefined ? undefined : jsonText(request.body),
      signal: options.signal,
      cache: 'no-store',
    });
    const text = await response.text();
    const milliseconds = performance.now() - startedAt;
    finish({ status: response.status, milliseconds, bytes: text.length });
    const json = tryParseJson(text);
    const serverSeconds = (json as { time?: unknown } | null | undefined)?.time;
    if (options.serverTime && typeof serverSeconds === 'number') options.serverTime.seconds += serverSeconds;
    return { status: response.status, headers: response.headers, text, json, milliseconds };
  } catch (error) {
    const cancelled = options.signal?.aborted ?? false;
    finish({ milliseconds: performance.now() - startedAt, error: cancelled ? 'cancelled' : 'no response' });
    if (cancelled) throw error;
    throw new ApiError('Cannot reach the server. Check that it is running and that the network is up.', 0);
  }
}

/** Returns the whole JSON body of a successful response, including `time`, `usage` and `explain`. */
export async function sendForBody<T>(request: ApiRequest, options: SendOptions = {}): Promise<T> {
  const response = await sendRaw(request, options);
  if (response.status >= 200 && response.status < 300) return response.json as T;
  const error = new ApiError(responseErrorMessage(response), response.status);
  // Only 401 prompts for a key. A 403 means that a valid key lacks a permission, which the caller reports.
  if (response.status === 401) unauthorizedHandler(error);
  throw error;
}

/** Returns the `result` field of a successful response. */
export async function send<T>(request: ApiRequest, options: SendOptions = {}): Promise<T> {
  return (await sendForBody<{ result: T }>(request, options)).result;
}

export async function sendText(request: ApiRequest, options: SendOptions = {}): Promise<string> {
  const response = await sendRaw(request, options);
  if (response.status < 300) return response.text;
  throw new ApiError(responseErrorMessage(response), response.status);
}

export function curlCommand(request: ApiRequest): string {
  return asCurl(request, location.origin + apiPrefix, apiKey() !== '');
}

/** Returns the server's error message, or a generic message for the status if the response has none. */
export function responseErrorMessage(response: Pick<ApiResponse, 'status' | 'text' | 'json'>): string {
  const status = (response.json as { status?: { error?: unknown } } | undefined)?.status;
  if (typeof status === 'object' && status !== null && typeof status.error === 'string') return status.error;
  if (response.text !== '' && response.text.length < 500 && !response.text.trimStart().startsWith('<')) return response.text;
  const byStatus: Record<number, string> = {
    401: 'The server requires an API key.',
    403: 'The API key does not have permission for this request.',
    404: 'The requested resource does not exist.',
    413: 'The request body is too large.',
    502: 'The reverse proxy cannot reach the server.',
    504: 'The reverse proxy timed out waiting for the server.',
  };
  return byStatus[response.status] ?? `The server responded with status ${response.status}.`;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function tryParseJson(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined; // The body is empty or plain text, as for /metrics.
  }
}
