// SPDX-License-Identifier: Apache-2.0
/** The text of the console: requests one after the other, each a line `METHOD /path` and then, maybe, a body. */
import { parseJson } from '../api/json';
import type { ApiRequest, Method } from '../api/request';

export interface Block {
  method: string;
  path: string;
  /** Places in the text. */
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
    // The body may begin in the same line.
    const bodyFrom = from + match[0].length;
    const to = matches[index + 1]?.index ?? text.length;
    return { method: match[1] as string, path: match[2] as string, from, bodyFrom, to, body: text.slice(bodyFrom, to) };
  });
}

/** The request in which the cursor stands, or the last one before it. */
export function blockAt(text: string, position: number): Block | undefined {
  const blocks = splitBlocks(text);
  return blocks.findLast((block) => block.from <= position) ?? blocks[0];
}

/**
 * Lines of the body that begin with `#` or `//` are comments. Throws where it is no JSON, and where the address is of another server: what was
 * meant for that one must not happen here. `base` is where the API of this one begins.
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

/** Whether a request names a key or a password, which belongs neither into the address of the page nor into what the browser keeps. */
export function hasSecret(text: string): boolean {
  return /(api[-_]?key|token|secret|password|authorization|signature)["']?\s*[:=]/i.test(text);
}
