// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { useAccess } from '../api/access';
import { useFleet, type FleetCollection } from '../api/topology';
import { useHealth } from '../api/health';
import { path } from '../api/request';
import { useAnswer } from '../api/useRequest';
import { go, link, useParam } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { many } from '../ui/format';
import { Menu } from '../ui/Menu';
import { Bytes, Count } from '../ui/Quantity';
import { Shape } from '../ui/StatusIcon';
import { Empty, Failed, Loading } from '../ui/State';
import { Table, type Column } from '../ui/Table';
import { AliasDialog, type Alias } from './AliasDialog';
import { CreateDialog } from './CreateDialog';
import { stateOf, worstOf, type CollectionState } from './state';
import './collections.css';

interface Row { name: string; aliases: string[]; told?: FleetCollection; state: CollectionState }

type Asked = { what: 'aliases' | 'delete'; row: Row } | undefined;

export default function Collections() {
  const names = useAnswer<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' }, { every: 15_000 });
  const aliases = useAnswer<{ aliases: Alias[] }>({ method: 'GET', path: '/aliases' }, { every: 30_000 });
  const fleet = useFleet();
  const { data: health } = useHealth();
  const access = useAccess();
  const [search, setSearch] = useParam('q');
  const [sort, setSort] = useParam('sort', 'name');
  const [isNew, setNew] = useParam('new');
  const [asked, setAsked] = useState<Asked>();
  const mayManage = access === 'manage';

  const rows = useMemo(() => {
    const told = new Map(fleet.data?.collections.map((one) => [one.name, one]));
    const worst = worstOf(health?.findings ?? []);
    const byCollection = grouped(aliases.data?.aliases ?? []);
    return (names.data?.collections ?? []).map(({ name }): Row => ({
      name,
      aliases: (byCollection.get(name) ?? []).map((alias) => alias.alias_name),
      told: told.get(name),
      state: stateOf(told.get(name), worst.get(name)),
    }));
  }, [names.data, aliases.data, fleet.data, health]);

  const wanted = search.trim().toLowerCase();
  const shown = useMemo(
    () => (wanted === '' ? rows : rows.filter((row) => [row.name, ...row.aliases].some((name) => name.toLowerCase().includes(wanted)))),
    [rows, wanted],
  );

  const reload = () => {
    names.reload();
    aliases.reload();
    fleet.reload();
  };

  const columns = useMemo((): Column<Row>[] => [
    {
      name: 'name', title: 'Name', sortBy: (row) => row.name,
      render: (row) => (
        <>
          <a href={link(['collections', row.name])} title={row.name}>{row.name}</a>
          {row.aliases.length > 0 && <span className="soft aliases" title={`Aliases: ${row.aliases.join(', ')}`}> alias: {row.aliases.join(', ')}</span>}
        </>
      ),
    },
    { name: 'state', title: 'Status', width: '116px', narrow: '54px', sortBy: (row) => row.state.order, render: ({ state }) => state.word && <span title={state.why}><Shape level={state.level} /> <span className="hide-narrow">{state.word}</span></span> },
    { name: 'points', title: 'Points', width: '92px', narrow: '72px', align: 'right', sortBy: (row) => row.told?.points, render: (row) => <Count value={row.told?.points} /> },
    { name: 'size', title: <span title={fleet.data?.isCluster ? 'Size of the vectors and payloads of all replicas' : 'Size of the files on disk'}>Size</span>, width: '92px', align: 'right', hide: 'narrow', sortBy: (row) => row.told?.bytes, render: (row) => <Bytes value={row.told?.bytes} /> },
    { name: 'vectors', title: 'Vectors', width: '22%', hide: 'narrow', sortBy: (row) => vectorWords(row.told), render: (row) => <span title={vectorWords(row.told)}>{vectorWords(row.told)}</span> },
    { name: 'shards', title: 'Shards', width: '72px', align: 'right', hide: 'medium', sortBy: (row) => row.told?.shards.length, render: (row) => <Count value={row.told?.shards.length} /> },
    ...(fleet.data?.isCluster ? [{
      name: 'copies', title: 'Replicas', width: '84px', align: 'right' as const, hide: 'medium' as const,
      sortBy: (row: Row) => row.told?.replicationFactor, render: (row: Row) => <CopiesCell told={row.told} />,
    }] : []),
    ...(mayManage ? [{
      name: 'actions', title: <span className="hidden-label">Actions</span>, width: '48px', align: 'right' as const,
      render: (row: Row) => (
        <Menu label={`Actions for ${row.name}`} items={[
          { title: 'Aliases …', run: () => setAsked({ what: 'aliases', row }) },
          { title: 'Snapshots', run: () => go(link(['backups'], { collection: row.name })) },
          { title: 'Delete …', isDanger: true, run: () => setAsked({ what: 'delete', row }) },
        ]} />
      ),
    }] : []),
  ], [fleet.data?.isCluster, mayManage]);

  if (names.loading) return <Loading rows={10} />;
  if (!names.data) return <Failed error={names.error} retry={names.reload} />;
  return (
    <div className="stack">
      <div className="row apart">
        <h1>Collections {rows.length > 0 && <span className="soft count">{rows.length}</span>}</h1>
        <div className="row">
          {rows.length > 0 && (
            <input type="search" className="input search-box" placeholder="Search  /" aria-label="Search collections" value={search} onChange={(event) => setSearch(event.target.value)} />
          )}
          {mayManage && <button type="button" className="button main" onClick={() => setNew('yes')}>New collection</button>}
        </div>
      </div>
      {fleet.error && <Failed error={fleet.error} retry={fleet.reload}><span className="soft">The list of collections is current, but sizes and shard placement could not be loaded.</span></Failed>}
      {rows.length === 0 ? (
        <Empty title="No collections yet">
          <p>A collection is a named set of points, each with vectors and a payload. Create one for each application or kind of data.</p>
          {mayManage && <button type="button" className="button" onClick={() => setNew('yes')}>Create the first collection</button>}
        </Empty>
      ) : shown.length === 0 ? (
        <Empty title={`No collections match “${search}”`}><button type="button" className="button" onClick={() => setSearch('')}>Show all</button></Empty>
      ) : (
        <Table label="Collections" columns={columns} rows={shown} rowKey={(row) => row.name} sort={sort} onSort={setSort} onOpen={(row) => go(link(['collections', row.name]))} />
      )}
      {isNew !== '' && <CreateDialog peers={fleet.data?.isCluster ? fleet.data.peers.length : 1} onClose={() => setNew('')} />}
      {asked?.what === 'aliases' && <AliasDialog collection={asked.row.name} all={aliases.data?.aliases ?? []} onChange={reload} onClose={() => setAsked(undefined)} />}
      {asked?.what === 'delete' && (
        <Confirm
          title="Delete collection" verb="Delete" name={asked.row.name} request={{ method: 'DELETE', path: path('collections', asked.row.name) }}
          done={`Collection ${asked.row.name} deleted.`} onDone={reload} onClose={() => setAsked(undefined)}
        >
          <b>{asked.row.name}</b>{asked.row.told && <> and its {many(asked.row.told.points, 'point')}</>} will be deleted from all peers
          {asked.row.aliases.length > 0 && <>, together with the aliases {asked.row.aliases.join(', ')}</>}. Its snapshots are kept. Only a snapshot or a backup can restore it.
        </Confirm>
      )}
    </div>
  );
}

function grouped(aliases: readonly Alias[]): Map<string, Alias[]> {
  const found = new Map<string, Alias[]>();
  for (const alias of aliases) found.set(alias.collection_name, [...(found.get(alias.collection_name) ?? []), alias]);
  return found;
}

/** `2`, or `1 of 2` where a shard has fewer than wanted. */
function CopiesCell({ told }: { told?: FleetCollection }) {
  if (!told || told.shards.length === 0) return <Count value={undefined} />;
  const fewest = Math.min(...told.shards.map(({ copies }) => copies.filter(({ state }) => state === 'Active').length));
  const wanted = told.replicationFactor ?? fewest;
  return fewest < wanted ? <span className="warn">{fewest} of {wanted}</span> : <Count value={wanted} />;
}

function vectorWords(told: FleetCollection | undefined): string {
  if (!told) return '';
  const dense = Object.entries(told.vectors).map(([name, { size, distance }]) => `${name === '' ? '' : `${name} `}${size} ${distance}`);
  return [...dense, ...told.sparse.map((name) => `${name} sparse`)].join(', ') || 'none';
}
