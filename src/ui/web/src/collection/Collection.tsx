// SPDX-License-Identifier: Apache-2.0
import { lazy, Suspense, type ComponentType, type LazyExoticComponent } from 'react';
import { link, useRoute } from '../app/route';
import { Count } from '../ui/Quantity';
import { StatusIcon, type StatusLevel } from '../ui/StatusIcon';
import { Empty, Failed, Loading } from '../ui/State';
import { Tabs } from '../ui/Tabs';
import { useCollectionInfo, type CollectionInfo } from './info';
import './collection.css';

export interface TabProps { collection: string; info: CollectionInfo; reload: () => void }

/** The slugs appear in URLs that users bookmark, so they must not change. */
const tabs: { title: string; slug: string; View: LazyExoticComponent<ComponentType<TabProps>> }[] = [
  { title: 'Points', slug: 'points', View: lazy(() => import('./points/Points')) },
  { title: 'Search', slug: 'search', View: lazy(() => import('../search/CollectionSearch')) },
  { title: 'Visualize', slug: 'picture', View: lazy(() => import('./visualize/Visualize')) },
  { title: 'Indexes and settings', slug: 'settings', View: lazy(() => import('./settings/Settings')) },
  { title: 'Shards', slug: 'shards', View: lazy(() => import('./shards/Shards')) },
];

const states: Record<CollectionInfo['status'], { level: StatusLevel; label: string; description: string }> = {
  green: { level: 'ok', label: '', description: 'All vectors that need an index are indexed.' },
  yellow: { level: 'notice', label: 'Indexing', description: 'Searches work, but new points are slower to search until they are indexed.' },
  grey: { level: 'notice', label: 'Indexing pending', description: 'Indexing starts with the next write.' },
  red: { level: 'bad', label: 'Optimizer error', description: 'The last optimization failed.' },
};

/** The page of one collection, at `#/collections/NAME/TAB`. */
export default function Collection() {
  const { path } = useRoute();
  const [, name = '', activeSlug = 'points'] = path;
  const { data: info, error, reload } = useCollectionInfo(name);
  const tab = tabs.find(({ slug }) => slug === activeSlug);
  if (error?.status === 404) {
    return <Empty title={`Collection “${name}” does not exist`}><a href={link(['collections'])}>Go to the collections</a></Empty>;
  }
  const state = info && states[info.status];
  return (
    <div className="stack">
      <div className="row">
        <h1>{name}</h1>
        {info && <span className="soft"><Count value={info.points_count} /> {info.points_count === 1 ? 'point' : 'points'}</span>}
        {state && state.label !== '' && (
          <span className="small soft" title={state.description}>
            <StatusIcon level={state.level} /> {state.label}
            {typeof info.optimizer_status === 'object' && `: ${info.optimizer_status.error}`}
          </span>
        )}
      </div>
      <Tabs label="Collection tabs" tabs={tabs.map(({ title, slug }) => ({ title, href: link(['collections', name, slug]), isOpen: slug === activeSlug }))} />
      {info ? (
        <Suspense fallback={<Loading rows={10} />}>
          {tab ? <tab.View collection={name} info={info} reload={reload} /> : <Empty title="Page not found" />}
        </Suspense>
      ) : error ? <Failed error={error} retry={reload} /> : <Loading rows={10} />}
    </div>
  );
}
