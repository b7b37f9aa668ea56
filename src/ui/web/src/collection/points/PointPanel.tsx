// SPDX-License-Identifier: Apache-2.0
import { useCallback, useEffect, useState } from 'react';
import { useAccess } from '../../api/access';
import { parseJson } from '../../api/json';
import { prettyJson } from '../../api/pretty';
import { path, type ApiRequest } from '../../api/request';
import { useAnswer } from '../../api/useRequest';
import { link } from '../../app/route';
import { Confirm } from '../../ui/Confirm';
import { CopyButton } from '../../ui/CopyButton';
import { Menu } from '../../ui/Menu';
import { Failed, Loading } from '../../ui/State';
import type { Condition } from '../filter/filter';
import { JsonDialog } from './JsonDialog';
import { PayloadView } from './PayloadView';
import { vectorsOf, vectorWords, type Point, type PointId, type Vector } from './point';

interface Props {
  collection: string;
  id: PointId;
  onFilter?: (condition: Condition) => void;
  onClose: () => void;
  /** After it was edited or deleted. */
  onChange?: () => void;
}

type Asked = { what: 'payload' | 'delete' } | { what: 'vector'; name: string; vector: Vector } | undefined;

/** A point beside the list it was chosen from. */
export function PointPanel({ collection, id, onFilter, onClose, onChange }: Props) {
  const { data: point, error, reload } = useAnswer<Point>({ method: 'GET', path: path('collections', collection, 'points', String(id)) });
  const access = useAccess();
  const [asked, setAsked] = useState<Asked>();
  const close = useCallback(() => setAsked(undefined), []);
  const mayWrite = access === 'manage' || access === 'collections';

  useEffect(() => {
    const press = (event: KeyboardEvent) => {
      if (event.key === 'Escape' && !document.querySelector('dialog[open]') && !event.defaultPrevented) onClose();
    };
    window.addEventListener('keydown', press);
    return () => window.removeEventListener('keydown', press);
  }, [onClose]);

  const changed = () => {
    reload();
    onChange?.();
  };
  const key = point?.shard_key === undefined ? {} : { shard_key: point.shard_key };
  const address = (...more: string[]) => `${path('collections', collection, 'points', ...more)}?wait=true`;
  const put = (rest: string, body: object): ApiRequest => ({ method: 'PUT', path: address(rest), body: { ...body, ...key } });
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
            {vectors.length > 0 && <a className="button small" href={link(['collections', collection, 'search'], { q: similarTo(id, vectors[0]?.[0] ?? '') })}>Find similar</a>}
            {mayWrite && <button type="button" className="button small" onClick={() => setAsked({ what: 'payload' })}>Edit</button>}
            <CopyButton text={prettyJson(point)} title="Copy as JSON" />
            {mayWrite && <Menu label="More actions" items={[{ title: 'Delete …', isDanger: true, run: () => setAsked({ what: 'delete' }) }]} />}
          </div>
          <PayloadView payload={point.payload ?? {}} onFilter={onFilter} />
          {vectors.map(([name, vector]) => (
            <div key={name} className="vector">
              <h3>{name === '' ? 'Vector' : name}</h3>
              <span className="number soft small">{vectorWords(vector)}</span>
              <span className="row">
                <CopyButton text={prettyJson(vector)} />
                {mayWrite && <button type="button" className="button small" onClick={() => setAsked({ what: 'vector', name, vector })}>Edit</button>}
              </span>
            </div>
          ))}
          {vectors.length === 0 && <p className="soft small">No vectors.</p>}
        </>
      )}
      {asked?.what === 'payload' && point && (
        <JsonDialog
          title={`Edit the payload of point ${id}`} label="Payload" text={prettyJson(point.payload ?? {})} verb="Save" done={`Payload of point ${id} saved.`}
          request={payloadRequest} onDone={changed} onClose={close}
        />
      )}
      {asked?.what === 'vector' && (
        <JsonDialog
          title={`Edit ${asked.name === '' ? 'the vector' : `vector ${asked.name}`} of point ${id}`} label="Vector" text={prettyJson(asked.vector)} verb="Save" done={`Vector of point ${id} saved.`}
          request={vectorRequest(asked.name)} onDone={changed} onClose={close}
        />
      )}
      {asked?.what === 'delete' && (
        <Confirm
          title="Delete point" verb="Delete" done={`Point ${id} deleted.`} request={{ method: 'POST', path: address('delete'), body: { points: [id], ...key } }}
          onDone={() => { onClose(); onChange?.(); }} onClose={close}
        >
          Point <b>{String(id)}</b> will be deleted from {collection}, with its payload and vectors. Only a snapshot or a backup can restore it.
        </Confirm>
      )}
    </aside>
  );
}

function similarTo(id: PointId, using: string): string {
  return prettyJson({ query: id, ...(using === '' ? {} : { using }), limit: 10, with_payload: true });
}
