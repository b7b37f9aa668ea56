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
      <Issues title="Performance issues" collection={collection} onDone={reload} />
      <section className="stack">
        <div className="row apart">
          <h2>Payload indexes</h2>
          {mayChange && <button type="button" className="button" onClick={() => setAsked({ what: 'index' })}>New index</button>}
        </div>
        {rows.length > 0 ? <Table label="Payload indexes" columns={columns} rows={rows} rowKey={({ name }) => name} /> : (
          <p className="soft">This collection has no payload indexes. Filters still work, but they scan every payload.</p>
        )}
        {missing.length > 0 && (
          <p className="small soft">
            Unindexed fields: {missing.slice(0, 12).map(({ name }) => (
              mayChange ? <button key={name} type="button" className="button small plain" title={`Create index on ${name}`} onClick={() => setAsked({ what: 'index', name })}>{name}</button> : <code key={name}>{name} </code>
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
          {mayChange && <button type="button" className="button small" onClick={() => setAsked({ what: 'json' })}>Edit as JSON</button>}
        </div>
        <SettingsForm collection={collection} info={info} mayChange={mayChange} onDone={reload} />
      </section>
      {asked?.what === 'index' && <IndexDialog collection={collection} fields={fields} name={asked.name} onDone={reload} onClose={close} />}
      {asked?.what === 'drop' && (
        <Confirm
          title="Drop payload index" verb="Drop" request={{ method: 'DELETE', path: `${path('collections', collection, 'index', asked.name)}?wait=true` }} done={`Payload index on ${asked.name} dropped.`} onDone={reload} onClose={close}
        >
          Filters on <b>{asked.name}</b> will still work, but they will scan every payload. No data is lost, and you can create the index again.
        </Confirm>
      )}
      {asked?.what === 'json' && (
        <JsonDialog
          title={`Settings of ${collection}`} label="Settings" verb="Save" done="Settings saved." route="PATCH /collections/{collection_name}" text={'{\n  "optimizers_config": {  }\n}'}
          request={(text) => ({ method: 'PATCH', path: path('collections', collection), body: parseJson(text) })} onDone={reload} onClose={close}
        >
          <p className="soft small">This request can update any mutable setting, including those of individual named vectors. Press Ctrl+Space for completion.</p>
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
        {many(info.segments_count, 'segment')}, {many(info.indexed_vectors_count, 'indexed vector')}.{' '}
        {running.length === 0 && summary.queued_optimizations === 0 ? 'No optimization is running.' : summary.queued_optimizations > 0 && `${many(summary.queued_optimizations, 'optimization')} queued, covering ${many(summary.queued_points, 'point')}.`}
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
      <h2>Memory and disk <span className="soft small">on this peer: <Bytes value={inMemory(report.total)} /> in memory, <Bytes value={report.total.disk_bytes} /> on disk</span></h2>
      <table className="parts">
        <thead><tr><th scope="col">Component</th><th scope="col">Memory</th><th scope="col" title="File data that the operating system caches and evicts under memory pressure.">Page cache</th><th scope="col">Disk</th><th /></tr></thead>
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
              <b>{kind.name === '' ? 'Default (unnamed) vector' : kind.name}</b> {kind.isSparse ? 'sparse' : `${kind.size} dimensions, ${kind.distance}`}{kind.isMulti && ', multivector'}
              {words.length > 0 && <span className="soft"> {words.join(', ')}</span>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}
