// SPDX-License-Identifier: Apache-2.0
/** Sends requests to the server that the page came from, and keeps the last ones so that they can be looked at and copied. */
import { jsonText, parseJson } from './json';
import { apiKey } from './apiKey';
import { apiPrefix } from './prefix';
import { asCurl, type ApiRequest } from './request';

export class ApiError extends Error {
  constructor(
    message: string,
    /** 0: there was no answer. */
    readonly status: number,
  ) {
    super(message);
    this.name = 'ApiError';
  }
}

export interface Answer {
  status: number;
  headers: Headers;
  /** As it came. */
  text: string;
  /** The text as JSON, or undefined where it is none. */
  json: unknown;
  milliseconds: number;
}

export interface SendOptions {
  signal?: AbortSignal;
  /** Asked by the page itself, again and again: not shown in the list of requests unless wanted. */
  background?: boolean;
  /** Gets the seconds that the server says it worked, of all requests with these options. */
  spent?: { seconds: number };
}

export interface Sent {
  number: number;
  at: Date;
  request: ApiRequest;
  background: boolean;
  status?: number;
  milliseconds?: number;
  bytes?: number;
  error?: string;
}

const kept = 200;
let sent: readonly Sent[] = [];
let count = 0;
const watchers = new Set<() => void>();

export const requestLog = {
  get: () => sent,
  clear: () => replaceLog([]),
  watch: (tell: () => void) => {
    watchers.add(tell);
    return () => watchers.delete(tell);
  },
};

function replaceLog(entries: readonly Sent[]): void {
  sent = entries;
  watchers.forEach((tell) => tell());
}

function note(request: ApiRequest, background: boolean): (end: Partial<Sent>) => void {
  const number = ++count;
  replaceLog([{ number, at: new Date(), request, background }, ...sent].slice(0, kept));
  return (end) => replaceLog(sent.map((entry) => (entry.number === number ? { ...entry, ...end } : entry)));
}

/** Called when the server wants a key, or does not take this one. */
let onDenied: (error: ApiError) => void = () => {};
export function whenDenied(handler: (error: ApiError) => void): void {
  onDenied = handler;
}

export function headersFor(request: ApiRequest): Record<string, string> {
  const headers: Record<string, string> = {};
  if (apiKey() !== '') headers['api-key'] = apiKey();
  if (request.body !== undefined) headers['Content-Type'] = 'application/json';
  return headers;
}

/** The answer whatever its status is; throws only where none came. */
export async function sendRaw(request: ApiRequest, options: SendOptions = {}): Promise<Answer> {
  const finish = note(request, options.background ?? false);
  const begin = performance.now();
  try {
    const response = await fetch(apiPrefix + request.path, {
      method: request.method,
      headers: headersFor(request),
      body: request.body === undefined ? undefined : jsonText(request.body),
      signal: options.signal,
      cache: 'no-store',
    });
    const text = await response.text();
    const milliseconds = performance.now() - begin;
    finish({ status: response.status, milliseconds, bytes: text.length });
    const json = parsed(text);
    const worked = (json as { time?: unknown } | null | undefined)?.time;
    if (options.spent && typeof worked === 'number') options.spent.seconds += worked;
    return { status: response.status, headers: response.headers, text, json, milliseconds };
  } catch (error) {
    const cancelled = options.signal?.aborted ?? false;
    finish({ milliseconds: performance.now() - begin, error: cancelled ? 'cancelled' : 'no response' });
    if (cancelled) throw error;
    throw new ApiError('Cannot reach the server. Check that it is running and that the network is up.', 0);
  }
}

/** The JSON of a successful answer, whole: with `time`, `usage` and `explain` beside `result`. */
export async function sendWhole<T>(request: ApiRequest, options: SendOptions = {}): Promise<T> {
  const answer = await sendRaw(request, options);
  if (answer.status >= 200 && answer.status < 300) return answer.json as T;
  const error = new ApiError(errorWords(answer), answer.status);
  // 403 is for a key that may do other things: the place that asked says so.
  if (answer.status === 401) onDenied(error);
  throw error;
}

/** `result` of a successful answer. */
export async function send<T>(request: ApiRequest, options: SendOptions = {}): Promise<T> {
  return (await sendWhole<{ result: T }>(request, options)).result;
}

export async function sendText(request: ApiRequest, options: SendOptions = {}): Promise<string> {
  const answer = await sendRaw(request, options);
  if (answer.status < 300) return answer.text;
  throw new ApiError(errorWords(answer), answer.status);
}

export function curlOf(request: ApiRequest): string {
  return asCurl(request, location.origin + apiPrefix, apiKey() !== '');
}

/** What went wrong, in the server's words where it has some. */
export function errorWords(answer: Pick<Answer, 'status' | 'text' | 'json'>): string {
  const status = (answer.json as { status?: { error?: unknown } } | undefined)?.status;
  if (typeof status === 'object' && status !== null && typeof status.error === 'string') return status.error;
  if (answer.text !== '' && answer.text.length < 500 && !answer.text.trimStart().startsWith('<')) return answer.text;
  const known: Record<number, string> = {
    401: 'The server requires an API key.',
    403: 'The API key does not have permission for this request.',
    404: 'The requested resource does not exist.',
    413: 'The request body is too large.',
    502: 'The reverse proxy cannot reach the server.',
    504: 'The reverse proxy timed out waiting for the server.',
  };
  return known[answer.status] ?? `The server responded with status ${answer.status}.`;
}

export function wordsOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function parsed(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return undefined; // plain text such as /metrics, or an empty answer
  }
}
