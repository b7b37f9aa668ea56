// SPDX-License-Identifier: Apache-2.0
/** Parses the console's text, which is a sequence of requests. Each is a `METHOD /path` line followed by an optional JSON body. */
import { parseJson } from '../api/json';
import type { ApiRequest, Method } from '../api/request';

export interface Block {
  method: string;
  path: string;
  /** `from`, `bodyFrom` and `to` are offsets into the text. */
  from: number;
  bodyFrom: number;
  to: number;
  body: string;
}

const requestLine = /^(GET|POST|PUT|PATCH|DELETE|HEAD)[ \t]+(\S+)[ \t]*(?:HTTP\/[\d.]+)?/gm;

export function splitBlocks(text: string): Block[] {
  const matches = [...text.matchAll(requestLine)];
  return matches.map((match, index) => {
    const from = match.index;
    // The body may start on the same line as the path.
    const bodyFrom = from + match[0].length;
    const to = matches[index + 1]?.index ?? text.length;
    return { method: match[1] as string, path: match[2] as string, from, bodyFrom, to, body: text.slice(bodyFrom, to) };
  });
}

/** Returns the request at the cursor, or the last one before the cursor. */
export function blockAt(text: string, position: number): Block | undefined {
  const blocks = splitBlocks(text);
  return blocks.findLast((block) => block.from <= position) ?? blocks[0];
}

/**
 * Converts a block to a request. Body lines that start with `#` or `//` are comments. Throws if the body is not valid JSON, or if the URL is outside
 * `base` (this server's API root), so that a request meant for another server never runs on this one.
 */
export function parseRequest(block: Block, base: string): ApiRequest {
  const isAbsolute = /^https?:\/\//.test(block.path);
  if (isAbsolute && !`${block.path}/`.startsWith(`${base}/`)) throw new Error(`The console only sends requests to ${base}. Remove the scheme and host to send this request there.`);
  const path = (isAbsolute ? block.path.slice(base.length) : block.path).replace(/^\/*/, '/');
  const body = block.body.replace(/^\s*(#|\/\/).*$/gm, '').trim();
  if (body === '') return { method: block.method as Method, path };
  try {
    return { method: block.method as Method, path, body: parseJson(body) };
  } catch (error) {
    throw new Error(`The body of ${block.method} ${block.path} is not valid JSON: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Returns whether a request appears to contain a credential. Such requests are kept out of the URL and the history. */
export function hasSecret(text: string): boolean {
  return /(api[-_]?key|token|secret|password|authorization|signature)["']?\s*[:=]/i.test(text);
}
