// SPDX-License-Identifier: Apache-2.0
import { useRef, useState } from 'react';
import { curlCommand, sendForBody, messageOf } from '../api/client';
import { upload } from '../api/files';
import { path, withQuery, type ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Checkbox, Field, Select } from '../ui/Field';
import { RequestView } from '../ui/RequestView';
import { CopyButton } from '../ui/CopyButton';
import { toast } from '../ui/Toast';

interface Props { collection: string | undefined; existing: readonly string[]; onDone: () => void; onClose: () => void }

/** Restores a collection from an uploaded snapshot file, or from a URL that the server downloads. */
export function UploadDialog({ collection, existing, onDone, onClose }: Props) {
  const [name, setName] = useState(collection ?? '');
  const [source, setSource] = useState<'file' | 'url'>('file');
  const [file, setFile] = useState<File>();
  const [url, setUrl] = useState('');
  const [isOverwriteConfirmed, setOverwriteConfirmed] = useState(false);
  const [progress, setProgress] = useState<number>();
  const [errorMessage, setErrorMessage] = useState<string>();
  const inFlight = useRef<AbortController>(null);
  const exists = existing.includes(name);
  const snapshotsPath = `${path('collections', name)}/snapshots`;
  const uploadPath = withQuery(`${snapshotsPath}/upload`, { priority: 'snapshot' });
  const recoverRequest: ApiRequest = { method: 'PUT', path: `${snapshotsPath}/recover`, body: { location: url, priority: 'snapshot' } };
  const isReady = name !== '' && (source === 'file' ? file !== undefined : url !== '') && (!exists || isOverwriteConfirmed) && progress === undefined;
  const run = async () => {
    setErrorMessage(undefined);
    setProgress(0);
    const controller = (inFlight.current = new AbortController());
    try {
      const response = source === 'file' && file ? await upload(uploadPath, file, setProgress, controller.signal) : await sendForBody<unknown>(recoverRequest, { signal: controller.signal });
      const warning = (response as { warnings?: { message: string }[] } | undefined)?.warnings?.[0];
      if (warning) toast(`${name} was only partially restored: ${warning.message}.`, 'failed');
      else toast(`Collection ${name} restored from the snapshot.`);
      onDone();
      onClose();
    } catch (error) {
      setErrorMessage(controller.signal.aborted ? 'The request was cancelled.' : messageOf(error));
      setProgress(undefined);
    }
  };
  const command = `${curlCommand({ method: 'POST', path: uploadPath })} \\\n  -F 'snapshot=@${(file?.name ?? 'FILE').replaceAll("'", "'\\''")}'`;
  return (
    <Dialog title="Restore from snapshot" onClose={() => { inFlight.current?.abort(); onClose(); }}>
      <form className="stack" onSubmit={(event) => { event.preventDefault(); if (isReady) void run(); }}>
        <Field label="Collection" hint={exists ? 'This collection exists. The snapshot replaces its data.' : 'The collection is created from the snapshot.'}>
          {(id) => <input id={id} className="input" value={name} onChange={(event) => { setName(event.target.value); setOverwriteConfirmed(false); }} autoComplete="off" spellCheck={false} />}
        </Field>
        <Field label="Source">
          {(id) => <Select id={id} value={source} options={[{ value: 'file', title: 'Upload a file' }, { value: 'url', title: 'URL that the server can reach' }]} onChange={setSource} />}
        </Field>
        {source === 'file' ? (
          <Field label="File">{(id) => <input id={id} className="input" type="file" onChange={(event) => setFile(event.target.files?.[0])} />}</Field>
        ) : (
          <Field label={<code>location</code>} hint="An https:// URL, or a file:/// URL inside the server's snapshot directory.">
            {(id) => <input id={id} className="input" value={url} onChange={(event) => setUrl(event.target.value)} spellCheck={false} />}
          </Field>
        )}
        {exists && <Checkbox checked={isOverwriteConfirmed} onChange={setOverwriteConfirmed}>Overwrite <b>{name}</b>. Its current points are lost.</Checkbox>}
        {source === 'file' ? <div className="request"><pre>{command}</pre><CopyButton text={command} /></div> : <RequestView request={recoverRequest} />}
        {progress !== undefined && <div><progress value={source === 'file' && progress < 1 ? progress : undefined} aria-label="Progress" /><p className="soft small">{source === 'file' && progress < 1 ? `${Math.floor(progress * 100)} % uploaded` : 'The server is verifying and restoring the snapshot …'}</p></div>}
        {errorMessage && <p className="bad" role="alert">{errorMessage}</p>}
        <footer>
          {progress === undefined ? <button type="button" className="button" onClick={onClose}>Cancel</button> : <button type="button" className="button" onClick={() => inFlight.current?.abort()}>Abort</button>}
          <button type="submit" className={`button main ${exists ? 'danger' : ''}`} disabled={!isReady}>Restore</button>
        </footer>
      </form>
    </Dialog>
  );
}
