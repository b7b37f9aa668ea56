// SPDX-License-Identifier: Apache-2.0
/** Looks up the server's routes and request body schemas in `api_table.json`, which `npm run api-table` generates. */
import table from './api_table.json';

interface Type {
  /** `f` (object fields), `m` (map values) and `i` (array items) hold indexes into `types`. */
  f?: Record<string, number>;
  m?: number;
  i?: number;
  /** The allowed values of an enum or a boolean. */
  v?: (string | boolean | null)[];
}

export interface ApiRoute { method: string; path: string; query: string[]; body?: number }

const types = table.types as unknown as Type[];

export const routes: readonly ApiRoute[] = (table.routes as unknown as [string, string, string[], number?][]).map(([method, path, query, body]) => ({
  method, path, query, body,
}));

const segmentsOf = (path: string) => path.split('/').filter((segment) => segment !== '');
const matchesSegment = (template: string, segment: string) => template === segment || template.startsWith('{');

/** Finds the route that matches a URL path. The leading slash is optional. */
export function findRoute(method: string, url: string): ApiRoute | undefined {
  const segments = segmentsOf(url.split('?')[0] ?? '');
  const matches = routes.filter((route) => {
    const template = segmentsOf(route.path);
    return route.method === method && template.length === segments.length && template.every((segment, index) => matchesSegment(segment, segments[index] as string));
  });
  // Prefer the route with the fewest placeholders, so that `/collections/aliases` is not read as a collection name.
  return matches.sort((a, b) => a.path.split('{').length - b.path.split('{').length)[0];
}

/**
 * Returns the possible continuations of a path, each up to the next placeholder. If a placeholder such as `{collection_name}` comes next, it is
 * returned itself.
 */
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

/** Returns the shape of a value, which determines the brackets that the editor inserts after a completed key. */
export function valueShape(typeIndex: number | undefined): 'object' | 'list' | 'plain' {
  const type = typeIndex === undefined ? undefined : types[typeIndex];
  if (type === undefined || type.v) return 'plain';
  if (type.i !== undefined && !type.f && type.m === undefined) return 'list';
  return (type.f || type.m !== undefined) && type.i === undefined ? 'object' : 'plain';
}
