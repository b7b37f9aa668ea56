// SPDX-License-Identifier: Apache-2.0
/** Maps routes to views. Each view is a separate chunk that is loaded on first use. */
import { lazy, type ComponentType, type LazyExoticComponent } from 'react';
import type { Route } from './route';

type View = LazyExoticComponent<ComponentType>;

const Overview = lazy(() => import('../overview/Overview'));
const Collections = lazy(() => import('../collections/Collections'));
const Collection = lazy(() => import('../collection/Collection'));
const Search = lazy(() => import('../search/Search'));
const Cluster = lazy(() => import('../cluster/Cluster'));
const Backups = lazy(() => import('../backups/Backups'));
const Console = lazy(() => import('../console/Console'));

const views: Record<string, View> = { collections: Collections, search: Search, cluster: Cluster, backups: Backups, console: Console };

export function viewOf({ path }: Route): View | undefined {
  const [first, second] = path;
  if (first === undefined) return Overview;
  if (first === 'collections' && second !== undefined) return Collection;
  return Object.hasOwn(views, first) ? views[first] : undefined;
}
