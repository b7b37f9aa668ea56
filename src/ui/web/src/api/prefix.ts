// SPDX-License-Identifier: Apache-2.0
/** Where the API is: everything before `/dashboard` in the page's own address, so that the page works under any path. */
export function prefixOf(pathname: string): string {
  const end = pathname.lastIndexOf('/dashboard');
  return end < 0 ? pathname.replace(/\/[^/]*$/, '') : pathname.slice(0, end);
}

export const apiPrefix = prefixOf(location.pathname);
