// SPDX-License-Identifier: Apache-2.0
import { useRef, useState } from 'react';
import { curlOf, sendWhole, wordsOf } from '../api/client';
import { upload } from '../api/files';
import { path, withQuery, type ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Check, Field, Select } from '../ui/Field';
import { RequestView } from '../ui/RequestView';
import { CopyButton } from '../ui/CopyButton';
import { toast } from '../ui/Toast';

interface Props { collection: string | undefined; existing: readonly string[]; onDone: () => void; onClose: () => void }

/** Fills a collection from a snapshot: a file of this machine, or one at an address that the server fetches. */
export function UploadDialog({ collection, existing, onDone, onClose }: Props) {
  const [name, setName] = useState(collection ?? '');
  const [from, setFrom] = useState<'file' | 'address'>('file');
  const [file, setFile] = useState<File>();
  const [address, setAddress] = useState('');
  const [isSure, setSure] = useState(false);
  const [share, setShare] = useState<number>();
  const [problem, setProblem] = useState<string>();
  const sending = useRef<AbortController>(null);
  const isThere = existing.includes(name);
  const place = `${path('collections', name)}/snapshots`;
  const uploadPath = withQuery(`${place}/upload`, { priority: 'snapshot' });
  const fetchRequest: ApiRequest = { method: 'PUT', path: `${place}/recover`, body: { location: address, priority: 'snapshot' } };
  const isReady = name !== '' && (from === 'file' ? file !== undefined : address !== '') && (!isThere || isSure) && share === undefined;
  const run = async () => {
    setProblem(undefined);
    setShare(0);
    const stop = (sending.current = new AbortController());
    try {
      const response = from === 'file' && file ? await upload(uploadPath, file, setShare, stop.signal) : await sendWhole<unknown>(fetchRequest, { signal: stop.signal });
      const warning = (response as { warnings?: { message: string }[] } | undefined)?.warnings?.[0];
      if (warning) toast(`${name} was only partially restored: ${warning.message}.`, 'failed');
      else toast(`Collection ${name} restored from the snapshot.`);
      onDone();
      onClose();
    } catch (error) {
      setProblem(stop.signal.aborted ? 'The request was cancelled.' : wordsOf(error));
      setShare(undefined);
    }
  };
  const command = `${curlOf({ method: 'POST', path: uploadPath })} \\\n  -F 'snapshot=@${(file?.name ?? 'FILE').replaceAll("'", "'\\''")}'`;
  return (
    <Dialog title="Restore from snapshot" onClose={() => { sending.current?.abort(); onClose(); }}>
      <form className="stack" onSubmit={(event) => { event.preventDefault(); if (isReady) void run(); }}>
        <Field label="Collection" hint={isThere ? 'This collection exists. The snapshot replaces its data.' : 'The collection is created from the snapshot.'}>
          {(id) => <input id={id} className="input" value={name} onChange={(event) => { setName(event.target.value); setSure(false); }} autoComplete="off" spellCheck={false} />}
        </Field>
        <Field label="Source">
          {(id) => <Select id={id} value={from} options={[{ value: 'file', title: 'Upload a file' }, { value: 'address', title: 'URL that the server can reach' }]} onChange={setFrom} />}
        </Field>
        {from === 'file' ? (
          <Field label="File">{(id) => <input id={id} className="input" type="file" onChange={(event) => setFile(event.target.files?.[0])} />}</Field>
        ) : (
          <Field label={<code>location</code>} hint="An https:// URL, or a file:/// URL inside the server's snapshot directory.">
            {(id) => <input id={id} className="input" value={address} onChange={(event) => setAddress(event.target.value)} spellCheck={false} />}
          </Field>
        )}
        {isThere && <Check checked={isSure} onChange={setSure}>Overwrite <b>{name}</b>. Its current points are lost.</Check>}
        {from === 'file' ? <div className="request"><pre>{command}</pre><CopyButton text={command} /></div> : <RequestView request={fetchRequest} />}
        {share !== undefined && <div><progress value={from === 'file' && share < 1 ? share : undefined} aria-label="Progress" /><p className="soft small">{from === 'file' && share < 1 ? `${Math.floor(share * 100)} % uploaded` : 'The server is verifying and restoring the snapshot …'}</p></div>}
        {problem && <p className="bad" role="alert">{problem}</p>}
        <footer>
          {share === undefined ? <button type="button" className="button" onClick={onClose}>Cancel</button> : <button type="button" className="button" onClick={() => sending.current?.abort()}>Abort</button>}
          <button type="submit" className={`button main ${isThere ? 'danger' : ''}`} disabled={!isReady}>Restore</button>
        </footer>
      </form>
    </Dialog>
  );
}
