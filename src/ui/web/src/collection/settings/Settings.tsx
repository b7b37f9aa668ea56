// SPDX-License-Identifier: Apache-2.0
import { useCallback, useMemo, useState } from 'react';
import { useAccess } from '../../api/access';
import { parseJson } from '../../api/json';
import { path } from '../../api/request';
import { useAnswer } from '../../api/useRequest';
import { Issues } from '../../overview/Issues';
import { Confirm } from '../../ui/Confirm';
import { many } from '../../ui/format';
import { Bytes, Count } from '../../ui/Quantity';
import { Table, type Column } from '../../ui/Table';
import type { PartProps } from '../Collection';
import { IndexDialog } from '../IndexDialog';
import { vectorKinds, type CollectionInfo, type IndexInfo } from '../info';
import { JsonDialog } from '../points/JsonDialog';
import { useFields } from '../useFields';
import { inMemory, partsOf, type MemoryReport, type Use } from './memory';
import { SettingsForm } from './SettingsForm';
import './settings.css';

interface IndexRow extends IndexInfo { name: string; use?: Use }

type Asked = { what: 'index'; name?: string } | { what: 'drop'; name: string } | { what: 'json' } | undefined;

export default function Settings({ collection, info, reload: reloadInfo }: PartProps) {
  const access = useAccess();
  const { fields } = useFields(collection, info);
  const memory = useAnswer<MemoryReport>({ method: 'GET', path: path('collections', collection, 'memory') }, { every: 30_000 });
  const [asked, setAsked] = useState<Asked>();
  const close = useCallback(() => setAsked(undefined), []);
  const mayChange = access === 'manage' || access === 'collections';
  const reload = () => {
    reloadInfo();
    memory.reload();
  };
  const uses = useMemo(() => new Map(memory.data?.payload_index.map((one) => [one.name, one])), [memory.data]);
  const rows = Object.entries(info.payload_schema).map(([name, index]): IndexRow => ({ name, ...index, use: uses.get(name) })).sort((a, b) => a.name.localeCompare(b.name));
  const columns: Column<IndexRow>[] = [
    { name: 'name', title: 'Field', render: ({ name }) => <span title={name}>{name}</span> },
    { name: 'type', title: 'Type', width: '26%', render: (row) => <span title={paramWords(row)}>{row.data_type} <span className="soft">{paramWords(row)}</span></span> },
    { name: 'points', title: 'Points', width: '84px', align: 'right', hide: 'narrow', render: ({ points }) => <Count value={points} /> },
    { name: 'memory', title: 'Memory', width: '88px', align: 'right', render: ({ use }) => <Bytes value={use && inMemory(use)} /> },
    { name: 'disk', title: 'Disk', width: '88px', align: 'right', hide: 'narrow', render: ({ use }) => <Bytes value={use?.disk_bytes} /> },
    ...(mayChange ? [{ name: 'drop', title: <span className="hidden-label">Actions</span>, width: '72px', align: 'right' as const, render: ({ name }: IndexRow) => <button type="button" className="button small plain" onClick={() => setAsked({ what: 'drop', name })}>Drop</button> }] : []),
  ];
  const missing = fields.filter(({ index, type, name }) => index === undefined && type !== 'object' && !(name in info.payload_schema));
  return (
    <div className="settings">
      <Issues title="What would make it faster" collection={collection} onDone={reload} />
      <section className="stack">
        <div className="row apart">
          <h2>Indexes on the payload</h2>
          {mayChange && <button type="button" className="button" onClick={() => setAsked({ what: 'index' })}>New index</button>}
        </div>
        {rows.length > 0 ? <Table label="Indexes" columns={columns} rows={rows} rowKey={({ name }) => name} /> : (
          <p className="soft">None yet. Filters work without, and read every payload; an index makes them quick.</p>
        )}
        {missing.length > 0 && (
          <p className="small soft">
            Without an index: {missing.slice(0, 12).map(({ name }) => (
              mayChange ? <button key={name} type="button" className="button small plain" title={`Make an index on ${name}`} onClick={() => setAsked({ what: 'index', name })}>{name}</button> : <code key={name}>{name} </code>
            ))}{missing.length > 12 && `and ${missing.length - 12} more`}
          </p>
        )}
      </section>
      <Optimizations collection={collection} info={info} />
      {memory.data && <Memory report={memory.data} />}
      <Vectors info={info} />
      <section className="stack">
        <div className="row apart">
          <h2>Settings</h2>
          {mayChange && <button type="button" className="button small" onClick={() => setAsked({ what: 'json' })}>Change by JSON</button>}
        </div>
        <SettingsForm collection={collection} info={info} mayChange={mayChange} onDone={reload} />
      </section>
      {asked?.what === 'index' && <IndexDialog collection={collection} fields={fields} name={asked.name} onDone={reload} onClose={close} />}
      {asked?.what === 'drop' && (
        <Confirm
          title="Drop the index" verb="Drop it" request={{ method: 'DELETE', path: `${path('collections', collection, 'index', asked.name)}?wait=true` }} done={`The index on ${asked.name} is gone.`} onDone={reload} onClose={close}
        >
          Filters by <b>{asked.name}</b> still work, and read every payload. No data is lost; the index can be made again.
        </Confirm>
      )}
      {asked?.what === 'json' && (
        <JsonDialog
          title={`Settings of ${collection}`} label="Settings" verb="Change" done="The settings are changed." route="PATCH /collections/{collection_name}" text={'{\n  "optimizers_config": {  }\n}'}
          request={(text) => ({ method: 'PATCH', path: path('collections', collection), body: parseJson(text) })} onDone={reload} onClose={close}
        >
          <p className="soft small">Everything that can be changed, single vectors as well. Ctrl+Space offers the fields.</p>
        </JsonDialog>
      )}
    </div>
  );
}

function paramWords({ params = {} }: IndexInfo): string {
  return Object.entries(params)
    .filter(([name, value]) => name !== 'type' && value !== null && value !== false)
    .map(([name, value]) => (value === true ? name : `${name} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`))
    .join(', ');
}

interface Optimizing {
  summary: { queued_optimizations: number; queued_segments: number; queued_points: number; idle_segments: number };
  running: { uuid: string; optimizer: string; status: string; segments: { points_count: number }[] }[];
}

function Optimizations({ collection, info }: { collection: string; info: CollectionInfo }) {
  const { data } = useAnswer<Optimizing>({ method: 'GET', path: path('collections', collection, 'optimizations') }, { every: 5000 });
  if (!data) return null;
  const { running, summary } = data;
  return (
    <section className="stack">
      <h2>Optimizations</h2>
      <p>
        {many(info.segments_count, 'segment')}, {many(info.indexed_vectors_count, 'vector')} with an index.{' '}
        {running.length === 0 && summary.queued_optimizations === 0 ? 'Nothing is being built.' : summary.queued_optimizations > 0 && `${many(summary.queued_optimizations, 'optimization')} of ${many(summary.queued_points, 'point')} to come.`}
      </p>
      {running.map(({ uuid, optimizer, segments }) => <p key={uuid}>Running: {optimizer}, {many(segments.reduce((sum, one) => sum + one.points_count, 0), 'point')}</p>)}
    </section>
  );
}

function Memory({ report }: { report: MemoryReport }) {
  const parts = partsOf(report);
  const most = Math.max(1, ...parts.map(({ use }) => Math.max(inMemory(use), use.disk_bytes)));
  return (
    <section className="stack">
      <h2>Memory and disk <span className="soft small">on the peer that is asked: <Bytes value={inMemory(report.total)} /> in memory, <Bytes value={report.total.disk_bytes} /> on the disk</span></h2>
      <table className="parts">
        <thead><tr><th scope="col">Part</th><th scope="col">Memory</th><th scope="col" title="What the system keeps of the files, and gives up when programs want the room">File cache</th><th scope="col">Disk</th><th /></tr></thead>
        <tbody>
          {parts.map(({ title, use }) => (
            <tr key={title}>
              <th scope="row">{title}</th>
              <td><Bytes value={inMemory(use)} /></td>
              <td><Bytes value={use.cached_bytes} /></td>
              <td><Bytes value={use.disk_bytes} /></td>
              <td className="bar"><i style={{ width: `${(inMemory(use) / most) * 100}%` }} /><i className="disk" style={{ width: `${(use.disk_bytes / most) * 100}%` }} /></td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Vectors({ info }: { info: CollectionInfo }) {
  const { vectors = {}, sparse_vectors: sparse = {} } = info.config.params;
  const configOf = (name: string) => (name === '' ? vectors : ((vectors as Record<string, unknown>)[name] ?? sparse[name] ?? {})) as Record<string, unknown>;
  return (
    <section className="stack">
      <h2>Vectors</h2>
      <ul className="plain-list">
        {vectorKinds(info).map((kind) => {
          const more = Object.entries(configOf(kind.name)).filter(([key, value]) => key !== 'size' && key !== 'distance' && value != null);
          const words = more.map(([key, value]) => `${key} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`);
          return (
            <li key={kind.name}>
              <b>{kind.name === '' ? 'without a name' : kind.name}</b> {kind.isSparse ? 'sparse' : `${kind.size} numbers, ${kind.distance}`}{kind.isMulti && ', several for each point'}
              {words.length > 0 && <span className="soft"> {words.join(', ')}</span>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}
