// SPDX-License-Identifier: Apache-2.0
/** Returns the path prefix of the API, which is everything before `/dashboard` in the URL. This lets the UI work behind a reverse proxy. */
export function prefixOf(pathname: string): string {
  const end = pathname.lastIndexOf('/dashboard');
  return end < 0 ? pathname.replace(/\/[^/]*$/, '') : pathname.slice(0, end);
}

export const apiPrefix = prefixOf(location.pathname);
