// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { send, messageOf } from '../api/client';
import { path, type ApiRequest } from '../api/request';
import { useRequest } from '../api/useRequest';
import { Dialog } from '../ui/Dialog';
import { Checkbox } from '../ui/Field';
import { Bytes, Time } from '../ui/Quantity';
import { RequestView } from '../ui/RequestView';
import { Failed, Loading } from '../ui/State';
import { toast } from '../ui/Toast';
import type { Backup } from './ClusterBackups';

interface BackupDetails extends Backup { collections: { name: string; shards: number; size: number }[] }

/** Restores all or some collections from a backup, optionally under new names. */
export function RestoreDialog({ backup, onDone, onClose }: { backup: Backup; onDone: () => void; onClose: () => void }) {
  const { data, error, loading } = useRequest<BackupDetails>({ method: 'GET', path: path('backups', backup.name) });
  const current = useRequest<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' });
  const [excluded, setExcluded] = useState<ReadonlySet<string>>(new Set());
  const [newNames, setNewNames] = useState<Readonly<Record<string, string>>>({});
  const [overwrite, setOverwrite] = useState(false);
  const [errorMessage, setErrorMessage] = useState<string>();
  const included = (data?.collections ?? []).filter(({ name }) => !excluded.has(name));
  const renamed = Object.fromEntries(included.flatMap(({ name }) => (newNames[name] && newNames[name] !== name ? [[name, newNames[name]]] : [])));
  const existing = new Set(current.data?.collections.map(({ name }) => name));
  const conflicts = included.map(({ name }) => renamed[name] ?? name).filter((name) => existing.has(name));
  // Ignore the overwrite checkbox while it is hidden, which is the case when no names conflict.
  const isOverwriting = overwrite && conflicts.length > 0;
  const request: ApiRequest = {
    method: 'POST', path: `${path('backups', backup.name)}/restore`,
    body: {
      ...(excluded.size > 0 ? { collections: included.map(({ name }) => name) } : {}),
      ...(Object.keys(renamed).length > 0 ? { rename: renamed } : {}),
      ...(isOverwriting ? { overwrite: true } : {}),
    },
  };
  const run = async () => {
    try {
      await send(request);
      toast('Restore started.');
      onDone();
      onClose();
    } catch (failure) {
      setErrorMessage(messageOf(failure));
    }
  };
  return (
    <Dialog title="Restore backup" onClose={onClose}>
      <p>Select the collections to restore from this backup (created <b><Time value={backup.time} /></b>).</p>
      {loading && <Loading rows={3} />}
      {error && <Failed error={error} />}
      {data && (
        <form className="stack" onSubmit={(event) => { event.preventDefault(); void run(); }}>
          <ul className="plain-list">
            {data.collections.map(({ name, size }) => (
              <li key={name} className="rename-row">
                <Checkbox checked={!excluded.has(name)} onChange={(isIncluded) => setExcluded(new Set(isIncluded ? [...excluded].filter((other) => other !== name) : [...excluded, name]))}>
                  {name} <span className="soft small"><Bytes value={size} /></span>
                </Checkbox>
                <input className="input" aria-label={`New name for ${name}`} placeholder="Keep the name" value={newNames[name] ?? ''} disabled={excluded.has(name)}
                  onChange={(event) => setNewNames({ ...newNames, [name]: event.target.value })} autoComplete="off" spellCheck={false} />
              </li>
            ))}
          </ul>
          {conflicts.length > 0 && (
            <>
              <p className="warn">{conflicts.join(', ')} already {conflicts.length === 1 ? 'exists' : 'exist'}. Restore under another name, or overwrite:</p>
              <Checkbox checked={overwrite} onChange={setOverwrite}>Overwrite (<code>overwrite</code>). All writes since the backup are <b>lost</b>.</Checkbox>
            </>
          )}
          <RequestView request={request} />
          {errorMessage && <p className="bad" role="alert">{errorMessage}</p>}
          <footer>
            <button type="button" className="button" onClick={onClose}>Cancel</button>
            <button type="submit" className={`button main ${isOverwriting ? 'danger' : ''}`} disabled={included.length === 0 || (conflicts.length > 0 && !overwrite)}>Restore</button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}
