// SPDX-License-Identifier: Apache-2.0
/** What is sent to the server, as data: the page can show it, copy it and send it. */
import { prettyJson } from './pretty';

export type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'HEAD';

export interface ApiRequest {
  method: Method;
  /** With its query string, from the root of the API: `/collections/books?timeout=5`. Build it by `path`. */
  path: string;
  body?: unknown;
}

type Query = Record<string, string | number | boolean | undefined>;

/** `path('collections', name, 'points')`: each part is encoded, so that any name is safe. */
export function path(...parts: (string | number)[]): string {
  return parts.map((part) => `/${encodeURIComponent(String(part))}`).join('');
}

/** Adds parameters; those that are undefined or empty are left out. */
export function withQuery(url: string, query: Query): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) {
    if (value !== undefined && value !== '') search.set(key, String(value));
  }
  const text = search.toString();
  return text === '' ? url : `${url}${url.includes('?') ? '&' : '?'}${text}`;
}

const shellQuote = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;

/** The request as a command for a shell. The key stays out of it: `$QDRANT_API_KEY` stands for it. */
export function asCurl(request: ApiRequest, base: string, withKey: boolean): string {
  const lines = [`curl${request.method === 'GET' ? '' : ` -X ${request.method}`} ${shellQuote(base + request.path)}`];
  if (withKey) lines.push(`-H "api-key: $QDRANT_API_KEY"`);
  if (request.body !== undefined) {
    lines.push(`-H 'Content-Type: application/json'`);
    lines.push(`-d ${shellQuote(prettyJson(request.body))}`);
  }
  return lines.join(' \\\n  ');
}
