// SPDX-License-Identifier: Apache-2.0
/** The autocompletion sources for the console and the JSON editors. */
import { snippetCompletion, type Completion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete';
import { findRoute, nextSegments, typeAt, valueShape } from './apiTable';
import { cursorAtEnd } from './jsonCursor';

export interface CompletionNames {
  collections: readonly string[];
  /** Returns the payload fields of a collection. */
  fields: (collection: string | undefined) => readonly string[];
}

const fieldNames = new Set(['key', 'order_by', 'group_by', 'field_name']);

/** Completes keys and values in the body of `METHOD /path`. `bodyStart` is the offset of the body in the document. */
export function completeBody(context: CompletionContext, method: string, path: string, bodyStart: number, names: CompletionNames): CompletionResult | null {
  const cursor = cursorAtEnd(context.state.sliceDoc(bodyStart, context.pos));
  if (cursor.expects === 'nothing' || (cursor.word === '' && !cursor.inQuotes && !context.explicit)) return null;
  const from = bodyStart + cursor.from - (cursor.inQuotes ? 1 : 0);
  const isClosed = cursor.inQuotes && context.state.sliceDoc(context.pos, context.pos + 1) === '"';
  const to = context.pos + (isClosed ? 1 : 0);
  const type = typeAt(findRoute(method, path)?.body, cursor.path);
  let options: Completion[];
  if (cursor.expects === 'key') {
    const hasValue = /^"?\s*:/.test(context.state.sliceDoc(context.pos, context.pos + 20));
    options = Object.entries(type?.f ?? {})
      .filter(([key]) => !cursor.used.has(key))
      .map(([key, typeIndex]) => {
        const value = { object: ': {${}}', list: ': [${}]', plain: ': ${}' }[valueShape(typeIndex)];
        return hasValue ? { label: `"${key}"` } : snippetCompletion(`"${key}"${value}`, { label: `"${key}"` });
      });
  } else {
    const last = cursor.path.at(-1);
    const collection = /^\/?collections\/([^/?]+)/.exec(path)?.[1];
    const values: unknown[] = [...(type?.v ?? [])];
    if (typeof last === 'string' && fieldNames.has(last)) values.push(...names.fields(collection));
    if (last === 'collection' || last === 'collection_name') values.push(...names.collections);
    options = values.map((word) => ({ label: JSON.stringify(word) }));
  }
  return options.length === 0 ? null : { from, to, options, filter: true };
}

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'];

/** Completes the method, path and query parameters in a `METHOD /path?query` line. */
export function completeLine(context: CompletionContext, names: CompletionNames): CompletionResult | null {
  const line = context.state.doc.lineAt(context.pos);
  const text = line.text.slice(0, context.pos - line.from);
  const [, method, path] = /^(\w+)\s+(\S*)$/.exec(text) ?? [];
  if (method === undefined || path === undefined) {
    return /^\w*$/.test(text) && (text !== '' || context.explicit) ? { from: line.from, options: methods.map((label) => ({ label, apply: `${label} /` })) } : null;
  }
  const queryStart = path.indexOf('?');
  if (queryStart >= 0) {
    const options = findRoute(method, path)?.query ?? [];
    const paramStart = Math.max(queryStart, path.lastIndexOf('&')) + 1;
    return { from: line.from + text.length - path.length + paramStart, options: options.map((label) => ({ label, apply: `${label}=` })) };
  }
  const finished = path.split('/').slice(0, -1).filter((segment) => segment !== '');
  const from = line.from + text.length - path.length + path.lastIndexOf('/') + 1;
  const options = nextSegments(method, finished.map(decodeURIComponent)).flatMap((segment): Completion[] => {
    if (segment === '{collection_name}') return names.collections.map((name) => ({ label: encodeURIComponent(name), type: 'collection', boost: 1 }));
    return segment.startsWith('{') ? [] : [{ label: segment }];
  });
  return { from, options, validFor: /^[^/?\s]*$/ };
}
