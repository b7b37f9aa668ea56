// SPDX-License-Identifier: Apache-2.0
import { useCallback, useEffect, useState } from 'react';
import { useAccess } from '../../api/access';
import { parseJson } from '../../api/json';
import { prettyJson } from '../../api/pretty';
import { path, type ApiRequest } from '../../api/request';
import { useRequest } from '../../api/useRequest';
import { link } from '../../app/route';
import { Confirm } from '../../ui/Confirm';
import { CopyButton } from '../../ui/CopyButton';
import { Menu } from '../../ui/Menu';
import { Failed, Loading } from '../../ui/State';
import type { Condition } from '../filter/filter';
import { JsonDialog } from './JsonDialog';
import { PayloadView } from './PayloadView';
import { vectorsOf, describeVector, type Point, type PointId, type Vector } from './point';

interface Props {
  collection: string;
  id: PointId;
  onFilter?: (condition: Condition) => void;
  onClose: () => void;
  /** Called after the point has been edited or deleted. */
  onChange?: () => void;
}

type OpenDialog = { kind: 'payload' | 'delete' } | { kind: 'vector'; name: string; vector: Vector } | undefined;

/** The side panel that shows and edits the selected point. */
export function PointPanel({ collection, id, onFilter, onClose, onChange }: Props) {
  const { data: point, error, reload } = useRequest<Point>({ method: 'GET', path: path('collections', collection, 'points', String(id)) });
  const access = useAccess();
  const [dialog, setDialog] = useState<OpenDialog>();
  const close = useCallback(() => setDialog(undefined), []);
  const canWrite = access === 'manage' || access === 'collections';

  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key === 'Escape' && !document.querySelector('dialog[open]') && !event.defaultPrevented) onClose();
    };
    window.addEventListener('keydown', onKeyDown);
    return () => window.removeEventListener('keydown', onKeyDown);
  }, [onClose]);

  const afterEdit = () => {
    reload();
    onChange?.();
  };
  const shardKey = point?.shard_key === undefined ? {} : { shard_key: point.shard_key };
  const writePath = (...segments: string[]) => `${path('collections', collection, 'points', ...segments)}?wait=true`;
  const put = (rest: string, body: object): ApiRequest => ({ method: 'PUT', path: writePath(rest), body: { ...body, ...shardKey } });
  const payloadRequest = (text: string) => {
    const payload = parseJson(text);
    if (typeof payload !== 'object' || payload === null || Array.isArray(payload)) throw new Error('The payload must be a JSON object, such as { "field": "value" }.');
    return put('payload', { payload, points: [id] });
  };
  const vectorRequest = (name: string) => (text: string) => put('vectors', { points: [{ id, vector: name === '' ? parseJson(text) : { [name]: parseJson(text) } }] });
  const vectors = point ? vectorsOf(point) : [];

  return (
    <aside className="side-panel" aria-label={`Point ${id}`}>
      <header>
        <h2 title={String(id)}>{typeof id === 'string' ? id : `Point ${id}`}</h2>
        <button type="button" className="button plain small" onClick={onClose} aria-label="Close">Esc</button>
      </header>
      {error && <Failed error={error} retry={reload} />}
      {!point && !error && <Loading />}
      {point && (
        <>
          <div className="row">
            {vectors.length > 0 && <a className="button small" href={link(['collections', collection, 'search'], { q: nearestQuery(id, vectors[0]?.[0] ?? '') })}>Find similar</a>}
            {canWrite && <button type="button" className="button small" onClick={() => setDialog({ kind: 'payload' })}>Edit</button>}
            <CopyButton text={prettyJson(point)} title="Copy as JSON" />
            {canWrite && <Menu label="More actions" items={[{ title: 'Delete …', isDanger: true, run: () => setDialog({ kind: 'delete' }) }]} />}
          </div>
          <PayloadView payload={point.payload ?? {}} onFilter={onFilter} />
          {vectors.map(([name, vector]) => (
            <div key={name} className="vector">
              <h3>{name === '' ? 'Vector' : name}</h3>
              <span className="number soft small">{describeVector(vector)}</span>
              <span className="row">
                <CopyButton text={prettyJson(vector)} />
                {canWrite && <button type="button" className="button small" onClick={() => setDialog({ kind: 'vector', name, vector })}>Edit</button>}
              </span>
            </div>
          ))}
          {vectors.length === 0 && <p className="soft small">No vectors.</p>}
        </>
      )}
      {dialog?.kind === 'payload' && point && (
        <JsonDialog
          title={`Edit the payload of point ${id}`} label="Payload" text={prettyJson(point.payload ?? {})} confirmLabel="Save" successMessage={`Payload of point ${id} saved.`}
          request={payloadRequest} onDone={afterEdit} onClose={close}
        />
      )}
      {dialog?.kind === 'vector' && (
        <JsonDialog
          title={`Edit ${dialog.name === '' ? 'the vector' : `vector ${dialog.name}`} of point ${id}`} label="Vector" text={prettyJson(dialog.vector)} confirmLabel="Save" successMessage={`Vector of point ${id} saved.`}
          request={vectorRequest(dialog.name)} onDone={afterEdit} onClose={close}
        />
      )}
      {dialog?.kind === 'delete' && (
        <Confirm
          title="Delete point" confirmLabel="Delete" successMessage={`Point ${id} deleted.`} request={{ method: 'POST', path: writePath('delete'), body: { points: [id], ...shardKey } }}
          onDone={() => { onClose(); onChange?.(); }} onClose={close}
        >
          Point <b>{String(id)}</b> will be deleted from {collection}, with its payload and vectors. Only a snapshot or a backup can restore it.
        </Confirm>
      )}
    </aside>
  );
}

function nearestQuery(id: PointId, using: string): string {
  return prettyJson({ query: id, ...(using === '' ? {} : { using }), limit: 10, with_payload: true });
}
