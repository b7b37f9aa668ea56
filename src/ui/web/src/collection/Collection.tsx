// SPDX-License-Identifier: Apache-2.0
import { lazy, Suspense, type ComponentType, type LazyExoticComponent } from 'react';
import { link, useRoute } from '../app/route';
import { Count } from '../ui/Quantity';
import { Shape, type Level } from '../ui/StatusIcon';
import { Empty, Failed, Loading } from '../ui/State';
import { Tabs } from '../ui/Tabs';
import { useInfo, type CollectionInfo } from './info';
import './collection.css';

export interface PartProps { collection: string; info: CollectionInfo; reload: () => void }

const parts: { title: string; address: string; View: LazyExoticComponent<ComponentType<PartProps>> }[] = [
  { title: 'Points', address: 'points', View: lazy(() => import('./points/Points')) },
  { title: 'Search', address: 'search', View: lazy(() => import('../search/CollectionSearch')) },
  { title: 'Visualize', address: 'picture', View: lazy(() => import('./visualize/Visualize')) },
  { title: 'Indexes and settings', address: 'settings', View: lazy(() => import('./settings/Settings')) },
  { title: 'Shards', address: 'shards', View: lazy(() => import('./shards/Shards')) },
];

const states: Record<CollectionInfo['status'], { level: Level; word: string; why: string }> = {
  green: { level: 'ok', word: '', why: 'All vectors that need an index are indexed.' },
  yellow: { level: 'notice', word: 'Indexing', why: 'Searches work, but new points are slower to search until they are indexed.' },
  grey: { level: 'notice', word: 'Indexing pending', why: 'Indexing starts with the next write.' },
  red: { level: 'bad', word: 'Optimizer error', why: 'The last optimization failed.' },
};

/** `#/collections/NAME/TAB` */
export default function Collection() {
  const { path } = useRoute();
  const [, name = '', open = 'points'] = path;
  const { data: info, error, reload } = useInfo(name);
  const part = parts.find(({ address }) => address === open);
  if (error?.status === 404) {
    return <Empty title={`Collection “${name}” does not exist`}><a href={link(['collections'])}>Go to the collections</a></Empty>;
  }
  const state = info && states[info.status];
  return (
    <div className="stack">
      <div className="row">
        <h1>{name}</h1>
        {info && <span className="soft"><Count value={info.points_count} /> {info.points_count === 1 ? 'point' : 'points'}</span>}
        {state && state.word !== '' && (
          <span className="small soft" title={state.why}>
            <Shape level={state.level} /> {state.word}
            {typeof info.optimizer_status === 'object' && `: ${info.optimizer_status.error}`}
          </span>
        )}
      </div>
      <Tabs label="Collection tabs" tabs={parts.map(({ title, address }) => ({ title, href: link(['collections', name, address]), isOpen: address === open }))} />
      {info ? (
        <Suspense fallback={<Loading rows={10} />}>
          {part ? <part.View collection={name} info={info} reload={reload} /> : <Empty title="Page not found" />}
        </Suspense>
      ) : error ? <Failed error={error} retry={reload} /> : <Loading rows={10} />}
    </div>
  );
}
