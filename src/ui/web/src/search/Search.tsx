// SPDX-License-Identifier: Apache-2.0
import { useFleet } from '../api/topology';
import { useAnswer } from '../api/useRequest';
import { go, link, useParam } from '../app/route';
import { useInfo } from '../collection/info';
import { Select } from '../ui/Field';
import { Empty, Failed, Loading } from '../ui/State';
import CollectionSearch from './CollectionSearch';

/** `#/search?collection=NAME`: a search that begins with the choice of a collection. */
export default function Search() {
  const { data, error, loading, reload } = useAnswer<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' });
  const [chosen] = useParam('collection');
  const names = (data?.collections ?? []).map(({ name }) => name).sort();
  // The largest, because an empty one has nothing to find.
  const fleet = useFleet();
  const largest = fleet.data?.collections.reduce((best, one) => (one.points > best.points ? one : best), { name: '', points: 0 }).name;
  const name = chosen || largest || names[0];
  if (loading || (chosen === '' && fleet.loading)) return <Loading />;
  if (error && !data) return <Failed error={error} retry={reload} />;
  if (name === undefined) {
    return <Empty title="No collections to search"><p>Create a collection and add points before you search.</p><a className="button" href={link(['collections'], { new: 'yes' })}>Create the first collection</a></Empty>;
  }
  return (
    <div className="stack">
      <div className="row search-title">
        <h1>Search</h1>
        {/* Another collection has other vectors and fields: the search begins anew. */}
        <Select label="Collection" value={name} options={names.includes(name) ? names : [name, ...names]} onChange={(collection) => go(link(['search'], { collection }))} />
      </div>
      <InCollection key={name} name={name} />
    </div>
  );
}

function InCollection({ name }: { name: string }) {
  const { data, error, reload } = useInfo(name);
  if (!data) return error ? <Failed error={error} retry={reload} /> : <Loading />;
  return <CollectionSearch collection={name} info={data} reload={reload} />;
}
