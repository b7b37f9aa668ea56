// SPDX-License-Identifier: Apache-2.0
/** Represents an API request as plain data, so that the UI can display it, copy it as a curl command and send it. */
import { prettyJson } from './pretty';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'HEAD';

export interface ApiRequest {
  method: Method;
  /** The path and query string relative to the API root, such as `/collections/books?timeout=5`. Build it with `path()`. */
  path: string;
  body?: unknown;
}

type Query = Record<string, string | number | boolean | undefined>;

/** Joins URL-encoded segments into a path, so that any name is safe: `path('collections', name, 'points')`. */
export function path(...parts: (string | number)[]): string {
  return parts.map((part) => `/${encodeURIComponent(String(part))}`).join('');
}

/** Appends query parameters, omitting those that are undefined or empty. */
export function withQuery(url: string, query: Query): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value !== undefined && value !== '') search.set(key, String(value));
  }
  const text = search.toString();
  return text === '' ? url : `${url}${url.includes('?') ? '&' : '?'}${text}`;
}

const shellQuote = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;

/** Formats a request as a curl command. The command refers to `$QDRANT_API_KEY` and never contains the key itself. */
export function asCurl(request: ApiRequest, base: string, withKey: boolean): string {
  const lines = [`curl${request.method === 'GET' ? '' : ` -X ${request.method}`} ${shellQuote(base + request.path)}`];
  if (withKey) lines.push(`-H "api-key: $QDRANT_API_KEY"`);
  if (request.body !== undefined) {
    lines.push(`-H 'Content-Type: application/json'`);
    lines.push(`-d ${shellQuote(prettyJson(request.body))}`);
  }
  return lines.join(' \\\n  ');
}
