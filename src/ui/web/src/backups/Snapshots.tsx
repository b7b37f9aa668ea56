// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { messageOf } from '../api/client';
import { download } from '../api/files';
import { path } from '../api/request';
import { useRequest } from '../api/useRequest';
import { useParam } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { CopyButton } from '../ui/CopyButton';
import { Field, Select } from '../ui/Field';
import { Bytes, Time } from '../ui/Quantity';
import { Empty, Failed, Loading } from '../ui/State';
import { Table, type Column } from '../ui/Table';
import { toast } from '../ui/Toast';
import { UploadDialog } from './UploadDialog';

interface Snapshot { name: string; creation_time: string | null; size: number; checksum?: string | null }

type OpenDialog = { kind: 'create' | 'upload' } | { kind: 'delete'; snapshot: Snapshot } | undefined;

const onePeerOnlyNote = 'A snapshot holds only the shards of this peer. To save all points, take a snapshot on every peer, or use a backup.';

/** Lists and manages this peer's collection snapshots or storage snapshots. */
export function Snapshots({ isPerCollection, canManage }: { isPerCollection: boolean; canManage: boolean }) {
  const collections = useRequest<{ collections: { name: string }[] }>(isPerCollection ? { method: 'GET', path: '/collections' } : undefined);
  const names = useMemo(() => (collections.data?.collections ?? []).map(({ name }) => name).sort(), [collections.data]);
  const [requested, setCollection] = useParam('collection');
  const collection = requested === '' ? names[0] : requested;
  const snapshotsPath = !isPerCollection ? '/snapshots' : collection === undefined ? undefined : `${path('collections', collection)}/snapshots`;
  const { data, error, loading, reload } = useRequest<Snapshot[]>(snapshotsPath === undefined ? undefined : { method: 'GET', path: snapshotsPath }, { refreshMs: 15_000 });
  const cluster = useRequest<{ peers?: Record<string, unknown> }>({ method: 'GET', path: '/cluster' });
  // A key that may not read /cluster cannot rule out other peers.
  const isCluster = Boolean(cluster.error) || Object.keys(cluster.data?.peers ?? {}).length > 1;
  const [dialog, setDialog] = useState<OpenDialog>();
  const close = () => setDialog(undefined);

  const columns = useMemo((): Column<Snapshot>[] => {
    const downloadSnapshot = (name: string) => download(`${snapshotsPath}/${encodeURIComponent(name)}`, name).catch((failure: unknown) => toast(messageOf(failure), 'failed'));
    return [
      { name: 'name', title: 'File', render: ({ name }) => <span title={name}>{name}</span> },
      { name: 'time', title: 'Created', width: '110px', render: (snapshot) => <Time value={snapshot.creation_time} /> },
      { name: 'size', title: 'Size', width: '90px', align: 'right', render: (snapshot) => <Bytes value={snapshot.size} /> },
      { name: 'checksum', title: 'SHA-256', width: '110px', hide: 'medium', render: (snapshot) => (snapshot.checksum ? <CopyButton text={snapshot.checksum} title="Copy" /> : '–') },
      {
        name: 'actions', title: <span className="hidden-label">Actions</span>, width: canManage ? '170px' : '100px', align: 'right',
        render: (snapshot) => (
          <span className="row tight end">
            <button type="button" className="button small" onClick={() => void downloadSnapshot(snapshot.name)}>Download</button>
            {canManage && <button type="button" className="button plain small" onClick={() => setDialog({ kind: 'delete', snapshot })}>Delete …</button>}
          </span>
        ),
      },
    ];
  }, [snapshotsPath, canManage]);

  const createButton = <button type="button" className="button main" onClick={() => setDialog({ kind: 'create' })}>Create snapshot</button>;
  return (
    <>
      <p className="lead">
        {isPerCollection
          ? 'A collection snapshot is a file that contains one collection. You can restore it on any other server.'
          : 'A storage snapshot is a file that contains all collections of this server. Restore it at startup with qdrantd --storage-snapshot FILE.'}
      </p>
      {isCluster && <p className="lead" role="note"><b>{onePeerOnlyNote}</b></p>}
      <div className="backup-tools">
        {isPerCollection && names.length > 0 && (
          <Field label="Collection">{(id) => <Select id={id} value={collection ?? ''} options={names} onChange={setCollection} />}</Field>
        )}
        <span className="row">
          {isPerCollection && canManage && <button type="button" className="button" onClick={() => setDialog({ kind: 'upload' })}>Restore from file or URL</button>}
          {canManage && snapshotsPath !== undefined && createButton}
        </span>
      </div>
      {loading && <Loading rows={4} />}
      {error && <Failed error={error} retry={reload} />}
      {isPerCollection && names.length === 0 && collections.data && <Empty title="No collections yet"><p>You can restore a collection from a snapshot of another server.</p></Empty>}
      {data?.length === 0 && <Empty title="No snapshots yet"><p>Creating a snapshot takes about as long as copying the data files, and does not block reads or writes.</p></Empty>}
      {data && data.length > 0 && <Table label="Snapshots" columns={columns} rows={data} rowKey={(snapshot) => snapshot.name} />}
      {dialog?.kind === 'create' && snapshotsPath !== undefined && (
        <Confirm title={isPerCollection ? `Create a snapshot of ${collection}` : 'Create a storage snapshot'} confirmLabel="Create" request={{ method: 'POST', path: snapshotsPath }} successMessage="Snapshot created." onDone={reload} onClose={close}>
          The server keeps serving reads and writes while it creates the snapshot. {isCluster && onePeerOnlyNote}
        </Confirm>
      )}
      {dialog?.kind === 'delete' && (
        <Confirm title="Delete snapshot" confirmLabel="Delete" name={dialog.snapshot.name} request={{ method: 'DELETE', path: `${snapshotsPath}/${encodeURIComponent(dialog.snapshot.name)}` }} successMessage="Snapshot deleted." onDone={reload} onClose={close}>
          The snapshot file is deleted from the server. Downloaded copies are not affected.
        </Confirm>
      )}
      {dialog?.kind === 'upload' && <UploadDialog collection={collection} existing={names} onDone={() => { collections.reload(); reload(); }} onClose={close} />}
    </>
  );
}
