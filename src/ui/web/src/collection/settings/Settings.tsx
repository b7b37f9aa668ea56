// SPDX-License-Identifier: Apache-2.0
import { useCallback, useMemo, useState } from 'react';
import { useAccess } from '../../api/access';
import { parseJson } from '../../api/json';
import { path } from '../../api/request';
import { useRequest } from '../../api/useRequest';
import { Issues } from '../../overview/Issues';
import { Confirm } from '../../ui/Confirm';
import { pluralize } from '../../ui/format';
import { Bytes, Count } from '../../ui/Quantity';
import { Table, type Column } from '../../ui/Table';
import type { TabProps } from '../Collection';
import { IndexDialog } from '../IndexDialog';
import { vectorKinds, type CollectionInfo, type IndexInfo } from '../info';
import { JsonDialog } from '../points/JsonDialog';
import { useFields } from '../useFields';
import { ramBytes, componentsOf, type MemoryReport, type MemoryUsage } from './memory';
import { SettingsForm } from './SettingsForm';
import './settings.css';

interface IndexRow extends IndexInfo { name: string; usage?: MemoryUsage }

type OpenDialog = { kind: 'index'; name?: string } | { kind: 'drop'; name: string } | { kind: 'json' } | undefined;

export default function Settings({ collection, info, reload: reloadInfo }: TabProps) {
  const access = useAccess();
  const { fields } = useFields(collection, info);
  const memory = useRequest<MemoryReport>({ method: 'GET', path: path('collections', collection, 'memory') }, { refreshMs: 30_000 });
  const [dialog, setDialog] = useState<OpenDialog>();
  const close = useCallback(() => setDialog(undefined), []);
  const canEdit = access === 'manage' || access === 'collections';
  const reload = () => {
    reloadInfo();
    memory.reload();
  };
  const usageByField = useMemo(() => new Map(memory.data?.payload_index.map((item) => [item.name, item])), [memory.data]);
  const rows = Object.entries(info.payload_schema).map(([name, index]): IndexRow => ({ name, ...index, usage: usageByField.get(name) })).sort((a, b) => a.name.localeCompare(b.name));
  const columns: Column<IndexRow>[] = [
    { name: 'name', title: 'Field', render: ({ name }) => <span title={name}>{name}</span> },
    { name: 'type', title: 'Type', width: '26%', render: (row) => <span title={describeParams(row)}>{row.data_type} <span className="soft">{describeParams(row)}</span></span> },
    { name: 'points', title: 'Points', width: '84px', align: 'right', hide: 'narrow', render: ({ points }) => <Count value={points} /> },
    { name: 'memory', title: 'Memory', width: '88px', align: 'right', render: ({ usage }) => <Bytes value={usage && ramBytes(usage)} /> },
    { name: 'disk', title: 'Disk', width: '88px', align: 'right', hide: 'narrow', render: ({ usage }) => <Bytes value={usage?.disk_bytes} /> },
    ...(canEdit ? [{ name: 'drop', title: <span className="hidden-label">Actions</span>, width: '72px', align: 'right' as const, render: ({ name }: IndexRow) => <button type="button" className="button small plain" onClick={() => setDialog({ kind: 'drop', name })}>Drop</button> }] : []),
  ];
  const unindexed = fields.filter(({ index, type, name }) => index === undefined && type !== 'object' && !(name in info.payload_schema));
  return (
    <div className="settings">
      <Issues title="Performance issues" collection={collection} onDone={reload} />
      <section className="stack">
        <div className="row apart">
          <h2>Payload indexes</h2>
          {canEdit && <button type="button" className="button" onClick={() => setDialog({ kind: 'index' })}>New index</button>}
        </div>
        {rows.length > 0 ? <Table label="Payload indexes" columns={columns} rows={rows} rowKey={({ name }) => name} /> : (
          <p className="soft">This collection has no payload indexes. Filters still work, but they scan every payload.</p>
        )}
        {unindexed.length > 0 && (
          <p className="small soft">
            Unindexed fields: {unindexed.slice(0, 12).map(({ name }) => (
              canEdit ? <button key={name} type="button" className="button small plain" title={`Create index on ${name}`} onClick={() => setDialog({ kind: 'index', name })}>{name}</button> : <code key={name}>{name} </code>
            ))}{unindexed.length > 12 && `and ${unindexed.length - 12} more`}
          </p>
        )}
      </section>
      <Optimizations collection={collection} info={info} />
      {memory.data && <Memory report={memory.data} />}
      <Vectors info={info} />
      <section className="stack">
        <div className="row apart">
          <h2>Settings</h2>
          {canEdit && <button type="button" className="button small" onClick={() => setDialog({ kind: 'json' })}>Edit as JSON</button>}
        </div>
        <SettingsForm collection={collection} info={info} canEdit={canEdit} onDone={reload} />
      </section>
      {dialog?.kind === 'index' && <IndexDialog collection={collection} fields={fields} name={dialog.name} onDone={reload} onClose={close} />}
      {dialog?.kind === 'drop' && (
        <Confirm
          title="Drop payload index" confirmLabel="Drop" request={{ method: 'DELETE', path: `${path('collections', collection, 'index', dialog.name)}?wait=true` }} successMessage={`Payload index on ${dialog.name} dropped.`} onDone={reload} onClose={close}
        >
          Filters on <b>{dialog.name}</b> will still work, but they will scan every payload. No data is lost, and you can create the index again.
        </Confirm>
      )}
      {dialog?.kind === 'json' && (
        <JsonDialog
          title={`Settings of ${collection}`} label="Settings" confirmLabel="Save" successMessage="Settings saved." route="PATCH /collections/{collection_name}" text={'{\n  "optimizers_config": {  }\n}'}
          request={(text) => ({ method: 'PATCH', path: path('collections', collection), body: parseJson(text) })} onDone={reload} onClose={close}
        >
          <p className="soft small">This request can update any mutable setting, including those of individual named vectors. Press Ctrl+Space for completion.</p>
        </JsonDialog>
      )}
    </div>
  );
}

function describeParams({ params = {} }: IndexInfo): string {
  return Object.entries(params)
    .filter(([name, value]) => name !== 'type' && value !== null && value !== false)
    .map(([name, value]) => (value === true ? name : `${name} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`))
    .join(', ');
}

interface OptimizationsResponse {
  summary: { queued_optimizations: number; queued_segments: number; queued_points: number; idle_segments: number };
  running: { uuid: string; optimizer: string; status: string; segments: { points_count: number }[] }[];
}

function Optimizations({ collection, info }: { collection: string; info: CollectionInfo }) {
  const { data } = useRequest<OptimizationsResponse>({ method: 'GET', path: path('collections', collection, 'optimizations') }, { refreshMs: 5000 });
  if (!data) return null;
  const { running, summary } = data;
  return (
    <section className="stack">
      <h2>Optimizations</h2>
      <p>
        {pluralize(info.segments_count, 'segment')}, {pluralize(info.indexed_vectors_count, 'indexed vector')}.{' '}
        {running.length === 0 && summary.queued_optimizations === 0 ? 'No optimization is running.' : summary.queued_optimizations > 0 && `${pluralize(summary.queued_optimizations, 'optimization')} queued, covering ${pluralize(summary.queued_points, 'point')}.`}
      </p>
      {running.map(({ uuid, optimizer, segments }) => <p key={uuid}>Running: {optimizer}, {pluralize(segments.reduce((sum, item) => sum + item.points_count, 0), 'point')}</p>)}
    </section>
  );
}

function Memory({ report }: { report: MemoryReport }) {
  const components = componentsOf(report);
  const largest = Math.max(1, ...components.map(({ usage }) => Math.max(ramBytes(usage), usage.disk_bytes)));
  return (
    <section className="stack">
      <h2>Memory and disk <span className="soft small">components on this peer, without the write-ahead log: <Bytes value={ramBytes(report.total)} /> in memory, <Bytes value={report.total.disk_bytes} /> on disk</span></h2>
      <table className="usage-table">
        <thead><tr><th scope="col">Component</th><th scope="col">Memory</th><th scope="col" title="File data that the operating system caches and evicts under memory pressure.">Page cache</th><th scope="col">Disk</th><th /></tr></thead>
        <tbody>
          {components.map(({ title, usage }) => (
            <tr key={title}>
              <th scope="row">{title}</th>
              <td><Bytes value={ramBytes(usage)} /></td>
              <td><Bytes value={usage.cached_bytes} /></td>
              <td><Bytes value={usage.disk_bytes} /></td>
              <td className="bar"><i style={{ width: `${(ramBytes(usage) / largest) * 100}%` }} /><i className="disk" style={{ width: `${(usage.disk_bytes / largest) * 100}%` }} /></td>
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
          const otherParams = Object.entries(configOf(kind.name)).filter(([key, value]) => key !== 'size' && key !== 'distance' && value != null);
          const descriptions = otherParams.map(([key, value]) => `${key} ${typeof value === 'object' ? JSON.stringify(value) : String(value)}`);
          return (
            <li key={kind.name}>
              <b>{kind.name === '' ? 'Default (unnamed) vector' : kind.name}</b> {kind.isSparse ? 'sparse' : `${kind.size} dimensions, ${kind.distance}`}{kind.isMulti && ', multivector'}
              {descriptions.length > 0 && <span className="soft"> {descriptions.join(', ')}</span>}
            </li>
          );
        })}
      </ul>
    </section>
  );
}
