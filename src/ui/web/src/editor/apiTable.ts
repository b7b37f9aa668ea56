// SPDX-License-Identifier: Apache-2.0
/** Routes of the server and the shape of their bodies; made by `npm run api-table`. */
import table from './api_table.json';

interface Type {
  /** Fields, values of a map, items of a list: places in `types`. */
  f?: Record<string, number>;
  m?: number;
  i?: number;
  /** Words that may stand there. */
  v?: (string | boolean | null)[];
}

export interface ApiRoute { method: string; path: string; query: string[]; body?: number }

const types = table.types as unknown as Type[];

export const routes: readonly ApiRoute[] = (table.routes as unknown as [string, string, string[], number?][]).map(([method, path, query, body]) => ({
  method, path, query, body,
}));

const segmentsOf = (path: string) => path.split('/').filter((segment) => segment !== '');
const matchesSegment = (template: string, segment: string) => template === segment || template.startsWith('{');

/** The route of an address, written with or without the slash in front. */
export function findRoute(method: string, url: string): ApiRoute | undefined {
  const segments = segmentsOf(url.split('?')[0] ?? '');
  const matches = routes.filter((route) => {
    const template = segmentsOf(route.path);
    return route.method === method && template.length === segments.length && template.every((segment, index) => matchesSegment(segment, segments[index] as string));
  });
  // `/collections/aliases` is one of its own, though `aliases` could be a name.
  return matches.sort((a, b) => a.path.split('{').length - b.path.split('{').length)[0];
}

/** What can follow the finished parts of a path: the rest of routes up to the next name. `{collection_name}` stands for a name. */
export function nextSegments(method: string, finished: readonly string[]): string[] {
  const matches = new Set<string>();
  for (const route of routes) {
    const template = segmentsOf(route.path);
    if (route.method !== method || template.length <= finished.length) continue;
    if (!finished.every((segment, index) => matchesSegment(template[index] as string, segment))) continue;
    const rest = template.slice(finished.length);
    const placeholder = rest.findIndex((segment) => segment.startsWith('{'));
    if (placeholder === 0) matches.add(rest[0] as string);
    else matches.add(placeholder < 0 ? rest.join('/') : `${rest.slice(0, placeholder).join('/')}/`);
  }
  return [...matches];
}

export function typeAt(root: number | undefined, path: readonly (string | null)[]): Type | undefined {
  let typeIndex = root;
  for (const key of path) {
    const type: Type | undefined = typeIndex === undefined ? undefined : types[typeIndex];
    typeIndex = key === null ? type?.i : (type?.f?.[key] ?? type?.m);
  }
  return typeIndex === undefined ? undefined : types[typeIndex];
}

/** What an editor writes behind a new key: the beginning of its value. */
export function valueShape(typeIndex: number | undefined): 'object' | 'list' | 'plain' {
  const type = typeIndex === undefined ? undefined : types[typeIndex];
  if (type === undefined || type.v) return 'plain';
  if (type.i !== undefined && !type.f && type.m === undefined) return 'list';
  return (type.f || type.m !== undefined) && type.i === undefined ? 'object' : 'plain';
}
