// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { useAccess } from '../api/access';
import { useTopology, type CollectionTopology } from '../api/topology';
import { useHealth } from '../api/health';
import { path } from '../api/request';
import { useRequest } from '../api/useRequest';
import { navigate, link, useParam } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { pluralize } from '../ui/format';
import { Menu } from '../ui/Menu';
import { Bytes, Count } from '../ui/Quantity';
import { StatusIcon } from '../ui/StatusIcon';
import { Empty, Failed, Loading } from '../ui/State';
import { Table, type Column } from '../ui/Table';
import { AliasDialog, type Alias } from './AliasDialog';
import { CreateDialog } from './CreateDialog';
import { collectionState, worstFindings, type CollectionState } from './state';
import './collections.css';

interface Row { name: string; aliases: string[]; details?: CollectionTopology; state: CollectionState }

type OpenDialog = { kind: 'aliases' | 'delete'; row: Row } | undefined;

export default function Collections() {
  const names = useRequest<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' }, { refreshMs: 15_000 });
  const aliases = useRequest<{ aliases: Alias[] }>({ method: 'GET', path: '/aliases' }, { refreshMs: 30_000 });
  const topology = useTopology();
  const { data: health } = useHealth();
  const access = useAccess();
  const [search, setSearch] = useParam('q');
  const [sort, setSort] = useParam('sort', 'name');
  const [isNew, setNew] = useParam('new');
  const [dialog, setDialog] = useState<OpenDialog>();
  const canManage = access === 'manage';

  const rows = useMemo(() => {
    const details = new Map(topology.data?.collections.map((collection) => [collection.name, collection]));
    const worst = worstFindings(health?.findings ?? []);
    const byCollection = groupByCollection(aliases.data?.aliases ?? []);
    return (names.data?.collections ?? []).map(({ name }): Row => ({
      name,
      aliases: (byCollection.get(name) ?? []).map((alias) => alias.alias_name),
      details: details.get(name),
      state: collectionState(details.get(name), worst.get(name)),
    }));
  }, [names.data, aliases.data, topology.data, health]);

  const searchText = search.trim().toLowerCase();
  const visible = useMemo(
    () => (searchText === '' ? rows : rows.filter((row) => [row.name, ...row.aliases].some((name) => name.toLowerCase().includes(searchText)))),
    [rows, searchText],
  );

  const reload = () => {
    names.reload();
    aliases.reload();
    topology.reload();
  };

  // The column names appear in the `sort` URL parameter, so they must not change.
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
    { name: 'state', title: 'Status', width: '116px', narrow: '54px', sortBy: (row) => row.state.order, render: ({ state }) => state.label && <span title={state.description}><StatusIcon level={state.level} /> <span className="hide-narrow">{state.label}</span></span> },
    { name: 'points', title: 'Points', width: '92px', narrow: '72px', align: 'right', sortBy: (row) => row.details?.points, render: (row) => <Count value={row.details?.points} /> },
    { name: 'size', title: <span title={topology.data?.isCluster ? 'Size of the vectors and payloads of all replicas' : 'Size of the files on disk'}>Size</span>, width: '92px', align: 'right', hide: 'narrow', sortBy: (row) => row.details?.bytes, render: (row) => <Bytes value={row.details?.bytes} /> },
    { name: 'vectors', title: 'Vectors', width: '22%', hide: 'narrow', sortBy: (row) => describeVectors(row.details), render: (row) => <span title={describeVectors(row.details)}>{describeVectors(row.details)}</span> },
    { name: 'shards', title: 'Shards', width: '72px', align: 'right', hide: 'medium', sortBy: (row) => row.details?.shards.length, render: (row) => <Count value={row.details?.shards.length} /> },
    ...(topology.data?.isCluster ? [{
      name: 'copies', title: 'Replicas', width: '84px', align: 'right' as const, hide: 'medium' as const,
      sortBy: (row: Row) => row.details?.replicationFactor, render: (row: Row) => <ReplicasCell details={row.details} />,
    }] : []),
    ...(canManage ? [{
      name: 'actions', title: <span className="hidden-label">Actions</span>, width: '48px', align: 'right' as const,
      render: (row: Row) => (
        <Menu label={`Actions for ${row.name}`} items={[
          { title: 'Aliases …', run: () => setDialog({ kind: 'aliases', row }) },
          { title: 'Snapshots', run: () => navigate(link(['backups'], { collection: row.name })) },
          { title: 'Delete …', isDanger: true, run: () => setDialog({ kind: 'delete', row }) },
        ]} />
      ),
    }] : []),
  ], [topology.data?.isCluster, canManage]);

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
          {canManage && <button type="button" className="button main" onClick={() => setNew('yes')}>New collection</button>}
        </div>
      </div>
      {topology.error && <Failed error={topology.error} retry={topology.reload}><span className="soft">The list of collections is current, but sizes and shard placement could not be loaded.</span></Failed>}
      {rows.length === 0 ? (
        <Empty title="No collections yet">
          <p>A collection is a named set of points, each with vectors and a payload. Create one for each application or kind of data.</p>
          {canManage && <button type="button" className="button" onClick={() => setNew('yes')}>Create the first collection</button>}
        </Empty>
      ) : visible.length === 0 ? (
        <Empty title={`No collections match “${search}”`}><button type="button" className="button" onClick={() => setSearch('')}>Show all</button></Empty>
      ) : (
        <Table label="Collections" columns={columns} rows={visible} rowKey={(row) => row.name} sort={sort} onSort={setSort} onOpen={(row) => navigate(link(['collections', row.name]))} />
      )}
      {isNew !== '' && <CreateDialog peers={topology.data?.isCluster ? topology.data.peers.length : 1} onClose={() => setNew('')} />}
      {dialog?.kind === 'aliases' && <AliasDialog collection={dialog.row.name} aliases={aliases.data?.aliases ?? []} onChange={reload} onClose={() => setDialog(undefined)} />}
      {dialog?.kind === 'delete' && (
        <Confirm
          title="Delete collection" confirmLabel="Delete" name={dialog.row.name} request={{ method: 'DELETE', path: path('collections', dialog.row.name) }}
          successMessage={`Collection ${dialog.row.name} deleted.`} onDone={reload} onClose={() => setDialog(undefined)}
        >
          <b>{dialog.row.name}</b>{dialog.row.details && <> and its {pluralize(dialog.row.details.points, 'point')}</>} will be deleted from all peers
          {dialog.row.aliases.length > 0 && <>, together with the aliases {dialog.row.aliases.join(', ')}</>}. Its snapshots are kept. Only a snapshot or a backup can restore it.
        </Confirm>
      )}
    </div>
  );
}

function groupByCollection(aliases: readonly Alias[]): Map<string, Alias[]> {
  const groups = new Map<string, Alias[]>();
  for (const alias of aliases) groups.set(alias.collection_name, [...(groups.get(alias.collection_name) ?? []), alias]);
  return groups;
}

/** Shows the replication factor, or for example "1 of 2" if a shard has fewer active replicas than that. */
function ReplicasCell({ details }: { details?: CollectionTopology }) {
  if (!details || details.shards.length === 0) return <Count value={undefined} />;
  const fewest = Math.min(...details.shards.map(({ replicas }) => replicas.filter(({ state }) => state === 'Active').length));
  const replicationFactor = details.replicationFactor ?? fewest;
  return fewest < replicationFactor ? <span className="warn">{fewest} of {replicationFactor}</span> : <Count value={replicationFactor} />;
}

function describeVectors(details: CollectionTopology | undefined): string {
  if (!details) return '';
  const dense = Object.entries(details.vectors).map(([name, { size, distance }]) => `${name === '' ? '' : `${name} `}${size} ${distance}`);
  return [...dense, ...details.sparse.map((name) => `${name} sparse`)].join(', ') || 'none';
}
