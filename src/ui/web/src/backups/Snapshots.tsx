// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { wordsOf } from '../api/client';
import { download } from '../api/files';
import { path } from '../api/request';
import { useAnswer } from '../api/useRequest';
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

type Asked = { what: 'make' | 'upload' } | { what: 'delete'; snapshot: Snapshot } | undefined;

const ONE_PEER_ONLY = 'A snapshot holds only the shards of this peer. To save all points, take a snapshot on every peer, or use a backup.';

/** Files with what this server holds of a collection, or of all. */
export function Snapshots({ ofCollection, mayManage }: { ofCollection: boolean; mayManage: boolean }) {
  const collections = useAnswer<{ collections: { name: string }[] }>(ofCollection ? { method: 'GET', path: '/collections' } : undefined);
  const names = useMemo(() => (collections.data?.collections ?? []).map(({ name }) => name).sort(), [collections.data]);
  const [wanted, setCollection] = useParam('collection');
  const collection = wanted === '' ? names[0] : wanted;
  const place = !ofCollection ? '/snapshots' : collection === undefined ? undefined : `${path('collections', collection)}/snapshots`;
  const { data, error, loading, reload } = useAnswer<Snapshot[]>(place === undefined ? undefined : { method: 'GET', path: place }, { every: 15_000 });
  const cluster = useAnswer<{ peers?: Record<string, unknown> }>({ method: 'GET', path: '/cluster' });
  // A key that may not read /cluster cannot rule out other peers.
  const isCluster = Boolean(cluster.error) || Object.keys(cluster.data?.peers ?? {}).length > 1;
  const [asked, setAsked] = useState<Asked>();
  const close = () => setAsked(undefined);

  const columns = useMemo((): Column<Snapshot>[] => {
    const take = (name: string) => download(`${place}/${encodeURIComponent(name)}`, name).catch((failure: unknown) => toast(wordsOf(failure), 'failed'));
    return [
      { name: 'name', title: 'File', render: ({ name }) => <span title={name}>{name}</span> },
      { name: 'time', title: 'Created', width: '110px', render: (one) => <Time value={one.creation_time} /> },
      { name: 'size', title: 'Size', width: '90px', align: 'right', render: (one) => <Bytes value={one.size} /> },
      { name: 'checksum', title: 'SHA-256', width: '110px', hide: 'medium', render: (one) => (one.checksum ? <CopyButton text={one.checksum} title="Copy" /> : '–') },
      {
        name: 'actions', title: <span className="hidden-label">Actions</span>, width: mayManage ? '170px' : '100px', align: 'right',
        render: (snapshot) => (
          <span className="row tight end">
            <button type="button" className="button small" onClick={() => void take(snapshot.name)}>Download</button>
            {mayManage && <button type="button" className="button plain small" onClick={() => setAsked({ what: 'delete', snapshot })}>Delete …</button>}
          </span>
        ),
      },
    ];
  }, [place, mayManage]);

  const make = <button type="button" className="button main" onClick={() => setAsked({ what: 'make' })}>Create snapshot</button>;
  return (
    <>
      <p className="lead">
        {ofCollection
          ? 'A collection snapshot is a file that contains one collection. You can restore it on any other server.'
          : 'A storage snapshot is a file that contains all collections of this server. Restore it at startup with qdrantd --storage-snapshot FILE.'}
      </p>
      {isCluster && <p className="lead" role="note"><b>{ONE_PEER_ONLY}</b></p>}
      <div className="backup-tools">
        {ofCollection && names.length > 0 && (
          <Field label="Collection">{(id) => <Select id={id} value={collection ?? ''} options={names} onChange={setCollection} />}</Field>
        )}
        <span className="row">
          {ofCollection && mayManage && <button type="button" className="button" onClick={() => setAsked({ what: 'upload' })}>Restore from file or URL</button>}
          {mayManage && place !== undefined && make}
        </span>
      </div>
      {loading && <Loading rows={4} />}
      {error && <Failed error={error} retry={reload} />}
      {ofCollection && names.length === 0 && collections.data && <Empty title="No collections yet"><p>You can restore a collection from a snapshot of another server.</p></Empty>}
      {data?.length === 0 && <Empty title="No snapshots yet"><p>Creating a snapshot takes about as long as copying the data files, and does not block reads or writes.</p></Empty>}
      {data && data.length > 0 && <Table label="Snapshots" columns={columns} rows={data} rowKey={(one) => one.name} />}
      {asked?.what === 'make' && place !== undefined && (
        <Confirm title={ofCollection ? `Create a snapshot of ${collection}` : 'Create a storage snapshot'} verb="Create" request={{ method: 'POST', path: place }} done="Snapshot created." onDone={reload} onClose={close}>
          The server keeps serving reads and writes while it creates the snapshot. {isCluster && ONE_PEER_ONLY}
        </Confirm>
      )}
      {asked?.what === 'delete' && (
        <Confirm title="Delete snapshot" verb="Delete" name={asked.snapshot.name} request={{ method: 'DELETE', path: `${place}/${encodeURIComponent(asked.snapshot.name)}` }} done="Snapshot deleted." onDone={reload} onClose={close}>
          The snapshot file is deleted from the server. Downloaded copies are not affected.
        </Confirm>
      )}
      {asked?.what === 'upload' && <UploadDialog collection={collection} existing={names} onDone={() => { collections.reload(); reload(); }} onClose={close} />}
    </>
  );
}
