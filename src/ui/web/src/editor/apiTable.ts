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

const partsOf = (path: string) => path.split('/').filter((part) => part !== '');
const fits = (template: string, part: string) => template === part || template.startsWith('{');

/** The route of an address, written with or without the slash in front. */
export function findRoute(method: string, address: string): ApiRoute | undefined {
  const parts = partsOf(address.split('?')[0] ?? '');
  const found = routes.filter((route) => {
    const template = partsOf(route.path);
    return route.method === method && template.length === parts.length && template.every((part, index) => fits(part, parts[index] as string));
  });
  // `/collections/aliases` is one of its own, though `aliases` could be a name.
  return found.sort((a, b) => a.path.split('{').length - b.path.split('{').length)[0];
}

/** What can follow the finished parts of a path: the rest of routes up to the next name. `{collection_name}` stands for a name. */
export function nextParts(method: string, finished: readonly string[]): string[] {
  const found = new Set<string>();
  for (const route of routes) {
    const template = partsOf(route.path);
    if (route.method !== method || template.length <= finished.length) continue;
    if (!finished.every((part, index) => fits(template[index] as string, part))) continue;
    const rest = template.slice(finished.length);
    const name = rest.findIndex((part) => part.startsWith('{'));
    if (name === 0) found.add(rest[0] as string);
    else found.add(name < 0 ? rest.join('/') : `${rest.slice(0, name).join('/')}/`);
  }
  return [...found];
}

export function typeAt(root: number | undefined, path: readonly (string | null)[]): Type | undefined {
  let place = root;
  for (const key of path) {
    const type: Type | undefined = place === undefined ? undefined : types[place];
    place = key === null ? type?.i : (type?.f?.[key] ?? type?.m);
  }
  return place === undefined ? undefined : types[place];
}

/** What an editor writes behind a new key: the beginning of its value. */
export function valueShape(place: number | undefined): 'object' | 'list' | 'plain' {
  const type = place === undefined ? undefined : types[place];
  if (type === undefined || type.v) return 'plain';
  if (type.i !== undefined && !type.f && type.m === undefined) return 'list';
  return (type.f || type.m !== undefined) && type.i === undefined ? 'object' : 'plain';
}
