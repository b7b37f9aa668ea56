// SPDX-License-Identifier: Apache-2.0
import { useTopology } from '../api/topology';
import { useRequest } from '../api/useRequest';
import { navigate, link, useParam } from '../app/route';
import { useCollectionInfo } from '../collection/info';
import { Select } from '../ui/Field';
import { Empty, Failed, Loading } from '../ui/State';
import CollectionSearch from './CollectionSearch';

/** The top-level Search page at `#/search?collection=NAME`, which adds a collection picker to the collection's Search tab. */
export default function Search() {
  const { data, error, loading, reload } = useRequest<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' });
  const [selected] = useParam('collection');
  const names = (data?.collections ?? []).map(({ name }) => name).sort();
  // Default to the largest collection, because an empty one returns no results.
  const topology = useTopology();
  const largest = topology.data?.collections.reduce((best, collection) => (collection.points > best.points ? collection : best), { name: '', points: 0 }).name;
  const name = selected || largest || names[0];
  if (loading || (selected === '' && topology.loading)) return <Loading />;
  if (error && !data) return <Failed error={error} retry={reload} />;
  if (name === undefined) {
    return <Empty title="No collections to search"><p>Create a collection and add points before you search.</p><a className="button" href={link(['collections'], { new: 'yes' })}>Create the first collection</a></Empty>;
  }
  return (
    <div className="stack">
      <div className="row search-title">
        <h1>Search</h1>
        {/* Switching collections resets the query, because their vectors and fields differ. */}
        <Select label="Collection" value={name} options={names.includes(name) ? names : [name, ...names]} onChange={(collection) => navigate(link(['search'], { collection }))} />
      </div>
      <CollectionLoader key={name} name={name} />
    </div>
  );
}

function CollectionLoader({ name }: { name: string }) {
  const { data, error, reload } = useCollectionInfo(name);
  if (!data) return error ? <Failed error={error} retry={reload} /> : <Loading />;
  return <CollectionSearch collection={name} info={data} reload={reload} />;
}
