// SPDX-License-Identifier: Apache-2.0
/** Hash-based routing. The route is stored in the URL fragment, such as `#/collections/books/points?limit=50`. */
import { useCallback, useSyncExternalStore } from 'react';

export interface Route {
  path: readonly string[];
  query: Readonly<Record<string, string>>;
}

export function parseRoute(hash: string): Route {
  const [pathname = '', search = ''] = hash.replace(/^#/, '').split(/\?(.*)/s);
  return {
    path: pathname.split('/').filter((part) => part !== '').map(tryDecode),
    query: Object.fromEntries(new URLSearchParams(search)),
  };
}

function tryDecode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // A hand-edited URL may contain invalid percent-encoding.
  }
}

/** Builds an `href`, omitting empty query values: `link(['collections', name, 'points'], { limit: '50' })`. */
export function link(path: readonly string[], query: Record<string, string | undefined> = {}): string {
  const search = new URLSearchParams();
  for (const [key, value] of Object.entries(query)) if (value !== undefined && value !== '') search.set(key, value);
  const text = search.toString();
  return `#/${path.map(encodeURIComponent).join('/')}${text === '' ? '' : `?${text}`}`;
}

/** With `replace`, the new route replaces the current history entry. */
export function navigate(to: string, replace = false): void {
  if (!replace) {
    location.hash = to;
    return;
  }
  history.replaceState(null, '', to);
  window.dispatchEvent(new HashChangeEvent('hashchange'));
}

let cached = { hash: '\0', route: parseRoute('') };
function currentRoute(): Route {
  if (cached.hash !== location.hash) cached = { hash: location.hash, route: parseRoute(location.hash) };
  return cached.route;
}
function subscribe(listener: () => void): () => void {
  window.addEventListener('hashchange', listener);
  return () => window.removeEventListener('hashchange', listener);
}

export function useRoute(): Route {
  return useSyncExternalStore(subscribe, currentRoute);
}

/** Works like `useState`, but stores the value in a query parameter, so that the URL can be shared. */
export function useParam(name: string, initial = ''): [string, (value: string) => void] {
  const value = useRoute().query[name] ?? initial;
  const set = useCallback(
    (next: string) => {
      const { path, query } = currentRoute();
      navigate(link(path, { ...query, [name]: next === initial ? undefined : next }), true);
    },
    [name, initial],
  );
  return [value, set];
}
