// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { send, wordsOf } from '../api/client';
import { path, type ApiRequest } from '../api/request';
import { useAnswer } from '../api/useRequest';
import { Dialog } from '../ui/Dialog';
import { Check } from '../ui/Field';
import { Bytes, Time } from '../ui/Quantity';
import { RequestView } from '../ui/RequestView';
import { Failed, Loading } from '../ui/State';
import { toast } from '../ui/Toast';
import type { Backup } from './ClusterBackups';

interface Contents extends Backup { collections: { name: string; shards: number; size: number }[] }

/** Brings collections back, all or some, also under other names. */
export function RestoreDialog({ backup, onDone, onClose }: { backup: Backup; onDone: () => void; onClose: () => void }) {
  const { data, error, loading } = useAnswer<Contents>({ method: 'GET', path: path('backups', backup.name) });
  const there = useAnswer<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' });
  const [left, setLeft] = useState<ReadonlySet<string>>(new Set());
  const [names, setNames] = useState<Readonly<Record<string, string>>>({});
  const [overwrite, setOverwrite] = useState(false);
  const [problem, setProblem] = useState<string>();
  const taken = (data?.collections ?? []).filter(({ name }) => !left.has(name));
  const renamed = Object.fromEntries(taken.flatMap(({ name }) => (names[name] && names[name] !== name ? [[name, names[name]]] : [])));
  const existing = new Set(there.data?.collections.map(({ name }) => name));
  const lost = taken.map(({ name }) => renamed[name] ?? name).filter((name) => existing.has(name));
  // A choice that is not seen any more does not count.
  const isReplacing = overwrite && lost.length > 0;
  const request: ApiRequest = {
    method: 'POST', path: `${path('backups', backup.name)}/restore`,
    body: {
      ...(left.size > 0 ? { collections: taken.map(({ name }) => name) } : {}),
      ...(Object.keys(renamed).length > 0 ? { rename: renamed } : {}),
      ...(isReplacing ? { overwrite: true } : {}),
    },
  };
  const run = async () => {
    try {
      await send(request);
      toast('Restore started.');
      onDone();
      onClose();
    } catch (failure) {
      setProblem(wordsOf(failure));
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
                <Check checked={!left.has(name)} onChange={(isTaken) => setLeft(new Set(isTaken ? [...left].filter((one) => one !== name) : [...left, name]))}>
                  {name} <span className="soft small"><Bytes value={size} /></span>
                </Check>
                <input className="input" aria-label={`New name for ${name}`} placeholder="Keep the name" value={names[name] ?? ''} disabled={left.has(name)}
                  onChange={(event) => setNames({ ...names, [name]: event.target.value })} autoComplete="off" spellCheck={false} />
              </li>
            ))}
          </ul>
          {lost.length > 0 && (
            <>
              <p className="warn">{lost.join(', ')} already {lost.length === 1 ? 'exists' : 'exist'}. Restore under another name, or overwrite:</p>
              <Check checked={overwrite} onChange={setOverwrite}>Overwrite (<code>overwrite</code>). All writes since the backup are <b>lost</b>.</Check>
            </>
          )}
          <RequestView request={request} />
          {problem && <p className="bad" role="alert">{problem}</p>}
          <footer>
            <button type="button" className="button" onClick={onClose}>Cancel</button>
            <button type="submit" className={`button main ${isReplacing ? 'danger' : ''}`} disabled={taken.length === 0 || (lost.length > 0 && !overwrite)}>Restore</button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}
