// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { path } from '../api/request';
import { useAnswer } from '../api/useRequest';
import { Confirm } from '../ui/Confirm';
import { Menu } from '../ui/Menu';
import { Bytes, Time } from '../ui/Quantity';
import { Shape, type Level } from '../ui/StatusIcon';
import { Empty, Failed, Loading } from '../ui/State';
import { Table, type Column } from '../ui/Table';
import { RestoreDialog } from './RestoreDialog';

export interface Backup {
  name: string;
  time: string;
  state: 'complete' | 'running' | 'failed';
  size: number;
  new_bytes: number;
  write_pause_ms: number;
  verified: { time: string; intact: boolean; damaged_parts: number } | null;
  work: { kind: 'make' | 'verify' | 'restore'; state: 'running' | 'done' | 'failed'; done_bytes: number; all_bytes: number; error?: string } | null;
}

type Asked = { what: 'make' } | { what: 'verify' | 'restore' | 'delete'; backup: Backup } | undefined;

/** All collections on all peers, as of one moment. */
export function ClusterBackups({ mayManage }: { mayManage: boolean }) {
  const [isBusy, setBusy] = useState(false);
  const { data, error, loading, reload } = useAnswer<{ backups: Backup[] }>({ method: 'GET', path: '/backups' }, { every: isBusy ? 1500 : 15_000 });
  const [asked, setAsked] = useState<Asked>();
  const runs = data?.backups.some(({ work }) => work?.state === 'running') ?? false;
  if (runs !== isBusy) setBusy(runs);
  const columns = useMemo((): Column<Backup>[] => [
    { name: 'time', title: 'As of', width: '24%', render: (one) => <b><Time value={one.time} /></b> },
    { name: 'state', title: 'State', render: (one) => <BackupState backup={one} /> },
    { name: 'size', title: 'Size', width: '100px', align: 'right', render: (one) => <Bytes value={one.size} /> },
    { name: 'new', title: 'New in it', width: '100px', align: 'right', hide: 'narrow', render: (one) => <Bytes value={one.new_bytes} /> },
    ...(mayManage ? [{
      name: 'actions', title: <span className="hidden-label">Actions</span>, width: '48px', align: 'right' as const,
      render: (backup: Backup) => (
        <Menu label={`Actions for the backup of ${backup.time}`} items={[
          { title: 'Restore …', run: () => setAsked({ what: 'restore', backup }), disabled: backup.state !== 'complete', why: 'It is not complete' },
          { title: 'Check every byte …', run: () => setAsked({ what: 'verify', backup }), disabled: backup.state !== 'complete', why: 'It is not complete' },
          { title: 'Delete …', isDanger: true, run: () => setAsked({ what: 'delete', backup }) },
        ]} />
      ),
    }] : []),
  ], [mayManage]);
  const close = () => setAsked(undefined);

  if (loading) return <Loading />;
  if (!data && error?.message.includes('no target')) return <NoTarget />;
  if (!data) return <Failed error={error} retry={reload} />;
  const make = <button type="button" className="button main" disabled={isBusy} onClick={() => setAsked({ what: 'make' })}>Back up now</button>;
  return (
    <>
      <div className="backup-tools">
        <p className="lead">All collections of all peers, as of one moment. Each backup is whole, but stores only what is new.</p>
        {mayManage && data.backups.length > 0 && make}
      </div>
      {error && <Failed error={error} retry={reload} />}
      {data.backups.length === 0 ? (
        <Empty title="No backup yet">
          <p>The first one stores everything, later ones what has changed. With <code>backups.schedule</code> they are made by themselves.</p>
          {mayManage && make}
        </Empty>
      ) : (
        <Table label="Backups" columns={columns} rows={data.backups} rowKey={(one) => one.name} />
      )}
      {asked?.what === 'make' && (
        <Confirm title="Back up all collections" verb="Back up" request={{ method: 'POST', path: '/backups' }} done="The backup has begun." onDone={reload} onClose={close}>
          Reads and writes go on; writes wait some ten milliseconds for the common moment.
        </Confirm>
      )}
      {asked?.what === 'verify' && (
        <Confirm title="Check the backup" verb="Check it" request={{ method: 'POST', path: `${path('backups', asked.backup.name)}/verify` }} done="The check has begun." onDone={reload} onClose={close}>
          Every byte is read back and compared with its checksum.
        </Confirm>
      )}
      {asked?.what === 'delete' && (
        <Confirm title="Delete the backup" verb="Delete it" name={asked.backup.name} request={{ method: 'DELETE', path: path('backups', asked.backup.name) }} done="The backup is deleted." onDone={reload} onClose={close}>
          The state of <b><Time value={asked.backup.time} /></b> cannot be brought back then. Other backups stay whole.
        </Confirm>
      )}
      {asked?.what === 'restore' && <RestoreDialog backup={asked.backup} onDone={reload} onClose={close} />}
    </>
  );
}

function BackupState({ backup }: { backup: Backup }) {
  const { work, verified } = backup;
  const [level, words] = ((): [Level, string] => {
    if (work?.state === 'running') {
      const share = work.all_bytes > 0 ? ` ${Math.floor((100 * work.done_bytes) / work.all_bytes)} %` : '';
      return ['notice', `${{ make: 'Being made', verify: 'Being checked', restore: 'Being restored' }[work.kind]}${share}`];
    }
    if (work?.state === 'failed') return ['bad', `${{ make: 'Failed', verify: 'The check failed', restore: 'The restoration failed' }[work.kind]}: ${work.error ?? 'no reason given'}`];
    if (backup.state === 'failed') return ['bad', 'Failed'];
    if (verified && !verified.intact) return ['bad', `Damaged in ${verified.damaged_parts} parts`];
    return ['ok', verified ? 'Complete, checked' : 'Complete'];
  })();
  return <span title={words}><Shape level={level} /> {words}</span>;
}

function NoTarget() {
  return (
    <div className="state">
      <h2>Backups have no place yet</h2>
      <p>Name a folder that all peers see, or a bucket, in the configuration of every peer:</p>
      <pre className="sample">{`backups:
  folder: /mnt/backups
  schedule: "02:30"
  keep: 14`}</pre>
      <p className="soft">Until then a collection can be saved as a file: see the next tab.</p>
    </div>
  );
}
