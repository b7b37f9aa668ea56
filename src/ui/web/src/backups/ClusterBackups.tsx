// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { path } from '../api/request';
import { useRequest } from '../api/useRequest';
import { Confirm } from '../ui/Confirm';
import { pluralize } from '../ui/format';
import { Menu } from '../ui/Menu';
import { Bytes, Time } from '../ui/Quantity';
import { StatusIcon, type StatusLevel } from '../ui/StatusIcon';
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

type OpenDialog = { kind: 'create' } | { kind: 'verify' | 'restore' | 'delete'; backup: Backup } | undefined;

/** Lists and manages backups, which cover all collections on all peers at one point in time. */
export function ClusterBackups({ canManage }: { canManage: boolean }) {
  const [isBusy, setBusy] = useState(false);
  const { data, error, loading, reload } = useRequest<{ backups: Backup[] }>({ method: 'GET', path: '/backups' }, { refreshMs: isBusy ? 1500 : 15_000 });
  const [dialog, setDialog] = useState<OpenDialog>();
  const hasRunningJob = data?.backups.some(({ work }) => work?.state === 'running') ?? false;
  if (hasRunningJob !== isBusy) setBusy(hasRunningJob);
  const columns = useMemo((): Column<Backup>[] => [
    { name: 'time', title: 'Created', width: '24%', render: (backup) => <b><Time value={backup.time} /></b> },
    { name: 'state', title: 'Status', render: (backup) => <BackupState backup={backup} /> },
    { name: 'size', title: 'Size', width: '100px', align: 'right', render: (backup) => <Bytes value={backup.size} /> },
    { name: 'new', title: 'New data', width: '100px', align: 'right', hide: 'narrow', render: (backup) => <Bytes value={backup.new_bytes} /> },
    ...(canManage ? [{
      name: 'actions', title: <span className="hidden-label">Actions</span>, width: '48px', align: 'right' as const,
      render: (backup: Backup) => (
        <Menu label={`Actions for the backup of ${backup.time}`} items={[
          { title: 'Restore …', run: () => setDialog({ kind: 'restore', backup }), disabled: backup.state !== 'complete', disabledReason: 'The backup is incomplete.' },
          { title: 'Verify …', run: () => setDialog({ kind: 'verify', backup }), disabled: backup.state !== 'complete', disabledReason: 'The backup is incomplete.' },
          { title: 'Delete …', isDanger: true, run: () => setDialog({ kind: 'delete', backup }) },
        ]} />
      ),
    }] : []),
  ], [canManage]);
  const close = () => setDialog(undefined);

  if (loading) return <Loading />;
  // The request has no parameters, so the server rejects it with 400 only when no backup target is configured.
  if (!data && error?.status === 400) return <NoTarget />;
  if (!data) return <Failed error={error} retry={reload} />;
  const backupButton = <button type="button" className="button main" disabled={isBusy} onClick={() => setDialog({ kind: 'create' })}>Back up now</button>;
  return (
    <>
      <div className="backup-tools">
        <p className="lead">A backup is a consistent point-in-time copy of all collections on all peers. Backups are incremental: each stores only new data, and each can be restored in full.</p>
        {canManage && data.backups.length > 0 && backupButton}
      </div>
      {error && <Failed error={error} retry={reload} />}
      {data.backups.length === 0 ? (
        <Empty title="No backups yet">
          <p>The first backup stores all data, and later backups store only the changes. Set <code>backups.schedule</code> to run backups automatically.</p>
          {canManage && backupButton}
        </Empty>
      ) : (
        <Table label="Backups" columns={columns} rows={data.backups} rowKey={(backup) => backup.name} />
      )}
      {dialog?.kind === 'create' && (
        <Confirm title="Back up all collections" confirmLabel="Back up" request={{ method: 'POST', path: '/backups' }} successMessage="Backup started." onDone={reload} onClose={close}>
          The cluster keeps serving requests. Writes pause briefly while the peers capture a consistent point in time.
        </Confirm>
      )}
      {dialog?.kind === 'verify' && (
        <Confirm title="Verify backup" confirmLabel="Verify" request={{ method: 'POST', path: `${path('backups', dialog.backup.name)}/verify` }} successMessage="Verification started." onDone={reload} onClose={close}>
          Verification reads the whole backup and compares the data with its checksums.
        </Confirm>
      )}
      {dialog?.kind === 'delete' && (
        <Confirm title="Delete backup" confirmLabel="Delete" name={dialog.backup.name} request={{ method: 'DELETE', path: path('backups', dialog.backup.name) }} successMessage="Backup deleted." onDone={reload} onClose={close}>
          You will no longer be able to restore this backup (created <b><Time value={dialog.backup.time} /></b>). Other backups are not affected.
        </Confirm>
      )}
      {dialog?.kind === 'restore' && <RestoreDialog backup={dialog.backup} onDone={reload} onClose={close} />}
    </>
  );
}

function BackupState({ backup }: { backup: Backup }) {
  const { work, verified } = backup;
  const [level, label] = ((): [StatusLevel, string] => {
    if (work?.state === 'running') {
      const progress = work.all_bytes > 0 ? ` ${Math.floor((100 * work.done_bytes) / work.all_bytes)} %` : '';
      return ['notice', `${{ make: 'Backing up', verify: 'Verifying', restore: 'Restoring' }[work.kind]}${progress}`];
    }
    if (work?.state === 'failed') return ['bad', `${{ make: 'Backup failed', verify: 'Verification failed', restore: 'Restore failed' }[work.kind]}: ${work.error ?? 'unknown error'}`];
    if (backup.state === 'failed') return ['bad', 'Failed'];
    if (verified && !verified.intact) return ['bad', `Corrupt (${pluralize(verified.damaged_parts, 'part')})`];
    return ['ok', verified ? 'Complete, verified' : 'Complete'];
  })();
  return <span title={label}><StatusIcon level={level} /> {label}</span>;
}

function NoTarget() {
  return (
    <div className="state">
      <h2>No backup target is configured</h2>
      <p>Configure a directory that all peers share, or an S3 bucket, on every peer:</p>
      <pre className="sample">{`backups:
  folder: /mnt/backups
  schedule: "02:30"
  keep: 14`}</pre>
      <p className="soft">Snapshots work without a backup target. See the “Collection snapshots” tab.</p>
    </div>
  );
}
