// SPDX-License-Identifier: Apache-2.0
/** What the editors offer while one types. */
import { snippetCompletion, type Completion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete';
import { findRoute, nextParts, typeAt, valueShape } from './apiTable';
import { placeIn } from './jsonCursor';

export interface Names {
  collections: readonly string[];
  /** Fields of the payload in a collection. */
  fields: (collection: string | undefined) => readonly string[];
}

const fieldNames = new Set(['key', 'order_by', 'group_by', 'field_name']);

/** In a body of `METHOD /path`; `begin` is where the body begins in the document. */
export function completeBody(context: CompletionContext, method: string, path: string, begin: number, names: Names): CompletionResult | null {
  const place = placeIn(context.state.sliceDoc(begin, context.pos));
  if (place.expects === 'nothing' || (place.word === '' && !place.inQuotes && !context.explicit)) return null;
  const from = begin + place.from - (place.inQuotes ? 1 : 0);
  const isClosed = place.inQuotes && context.state.sliceDoc(context.pos, context.pos + 1) === '"';
  const to = context.pos + (isClosed ? 1 : 0);
  const type = typeAt(findRoute(method, path)?.body, place.path);
  let options: Completion[];
  if (place.expects === 'key') {
    const hasValue = /^"?\s*:/.test(context.state.sliceDoc(context.pos, context.pos + 20));
    options = Object.entries(type?.f ?? {})
      .filter(([key]) => !place.used.has(key))
      .map(([key, inside]) => {
        const value = { object: ': {${}}', list: ': [${}]', plain: ': ${}' }[valueShape(inside)];
        return hasValue ? { label: `"${key}"` } : snippetCompletion(`"${key}"${value}`, { label: `"${key}"` });
      });
  } else {
    const last = place.path.at(-1);
    const collection = /^\/?collections\/([^/?]+)/.exec(path)?.[1];
    const words: unknown[] = [...(type?.v ?? [])];
    if (typeof last === 'string' && fieldNames.has(last)) words.push(...names.fields(collection));
    if (last === 'collection' || last === 'collection_name') words.push(...names.collections);
    options = words.map((word) => ({ label: JSON.stringify(word) }));
  }
  return options.length === 0 ? null : { from, to, options, filter: true };
}

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'];

/** In the line `METHOD /path?query`. */
export function completeLine(context: CompletionContext, names: Names): CompletionResult | null {
  const line = context.state.doc.lineAt(context.pos);
  const text = line.text.slice(0, context.pos - line.from);
  const [, method, path] = /^(\w+)\s+(\S*)$/.exec(text) ?? [];
  if (method === undefined || path === undefined) {
    return /^\w*$/.test(text) && (text !== '' || context.explicit) ? { from: line.from, options: methods.map((label) => ({ label, apply: `${label} /` })) } : null;
  }
  const question = path.indexOf('?');
  if (question >= 0) {
    const options = findRoute(method, path)?.query ?? [];
    const begin = Math.max(question, path.lastIndexOf('&')) + 1;
    return { from: line.from + text.length - path.length + begin, options: options.map((label) => ({ label, apply: `${label}=` })) };
  }
  const finished = path.split('/').slice(0, -1).filter((part) => part !== '');
  const from = line.from + text.length - path.length + path.lastIndexOf('/') + 1;
  const options = nextParts(method, finished.map(decodeURIComponent)).flatMap((part): Completion[] => {
    if (part === '{collection_name}') return names.collections.map((name) => ({ label: encodeURIComponent(name), type: 'collection', boost: 1 }));
    return part.startsWith('{') ? [] : [{ label: part }];
  });
  return { from, options, validFor: /^[^/?\s]*$/ };
}
