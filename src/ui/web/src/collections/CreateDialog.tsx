// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { send, messageOf } from '../api/client';
import { path, type ApiRequest } from '../api/request';
import { navigate, link } from '../app/route';
import { Dialog } from '../ui/Dialog';
import { Checkbox, Field, Select } from '../ui/Field';
import { bytes } from '../ui/format';
import { RequestView } from '../ui/RequestView';
import { toast } from '../ui/Toast';

interface Vector { name: string; size: string; distance: 'Cosine' | 'Dot' | 'Euclid' | 'Manhattan' }

interface Form {
  name: string;
  vectors: Vector[];
  hasBm25: boolean;
  quantized: boolean;
  onDisk: boolean;
  shards: string;
  /** Undefined until the user edits it. The default depends on the number of peers. */
  replicationFactor?: string;
}

const distances = [
  { value: 'Cosine' as const, title: 'Cosine (most text models)' },
  { value: 'Dot' as const, title: 'Dot product' },
  { value: 'Euclid' as const, title: 'Euclidean' },
  { value: 'Manhattan' as const, title: 'Manhattan' },
];

const oneMillion = 1_000_000;

export function CreateDialog({ peers, onClose }: { peers: number; onClose: () => void }) {
  const [form, setForm] = useState<Form>({
    name: '', vectors: [{ name: '', size: '384', distance: 'Cosine' }], hasBm25: false, quantized: false, onDisk: false, shards: '',
  });
  const [state, setState] = useState<{ busy: boolean; errorMessage?: string }>({ busy: false });
  const set = (change: Partial<Form>) => setForm((old) => ({ ...old, ...change }));
  const setVector = (index: number, change: Partial<Vector>) =>
    set({ vectors: form.vectors.map((vector, position) => (position === index ? { ...vector, ...change } : vector)) });
  const replicationFactor = form.replicationFactor ?? (peers > 1 ? '2' : '1');
  const request = requestOf({ ...form, replicationFactor }, peers > 1);
  const dimensions = form.vectors.reduce((sum, { size }) => sum + (Number(size) || 0), 0);
  const create = async () => {
    setState({ busy: true });
    try {
      await send(request);
      toast(`Collection ${form.name} created.`);
      // Close the dialog before navigating, so that the Back button does not reopen it.
      onClose();
      navigate(link(['collections', form.name]));
    } catch (error) {
      setState({ busy: false, errorMessage: messageOf(error) });
    }
  };
  return (
    <Dialog title="New collection" onClose={onClose}>
      <form className="stack" onSubmit={(event) => { event.preventDefault(); if (form.name !== '' && !state.busy) void create(); }}>
        <Field label="Collection name">
          {(id) => <input id={id} className="input" value={form.name} onChange={(event) => set({ name: event.target.value })} autoFocus required autoComplete="off" spellCheck={false} />}
        </Field>
        {form.vectors.map((vector, index) => (
          <div key={index} className="vector-row">
            <Field label="Vector name">
              {(id) => (
                <input id={id} className="input" value={vector.name} placeholder={form.vectors.length > 1 ? 'Required' : 'Optional'} required={form.vectors.length > 1}
                  onChange={(event) => setVector(index, { name: event.target.value })} autoComplete="off" spellCheck={false} />
              )}
            </Field>
            <Field label={<>Dimensions (<code>size</code>)</>}>
              {(id) => <input id={id} className="input" type="number" min={1} max={65536} required value={vector.size} onChange={(event) => setVector(index, { size: event.target.value })} />}
            </Field>
            <Field label="Distance">{(id) => <Select id={id} value={vector.distance} options={distances} onChange={(distance) => setVector(index, { distance })} />}</Field>
            <button type="button" className="button plain" disabled={form.vectors.length < 2} aria-label="Remove vector"
              onClick={() => set({ vectors: form.vectors.filter((_, position) => position !== index) })}>×</button>
          </div>
        ))}
        <div className="row apart">
          <button type="button" className="button small" onClick={() => set({ vectors: [...form.vectors, { name: '', size: '384', distance: 'Cosine' }] })}>Add named vector</button>
          <span className="soft small">One million points need about {bytes(dimensions * 4 * oneMillion)}{form.quantized && `, plus ${bytes(dimensions * oneMillion)} of RAM for quantized vectors`}.</span>
        </div>
        <Checkbox checked={form.hasBm25} onChange={(hasBm25) => set({ hasBm25 })}>Add a sparse vector named <code>words</code> for BM25 and hybrid search</Checkbox>
        <details className="more">
          <summary>Quantization, storage, sharding and replication</summary>
          <div className="stack">
            <Checkbox checked={form.quantized} onChange={(quantized) => set({ quantized })}>Use int8 scalar quantization (<code>quantization_config</code>), which needs 1/4 of the memory</Checkbox>
            <Checkbox checked={form.onDisk} onChange={(onDisk) => set({ onDisk })}>Keep the original vectors on disk (<code>on_disk</code>)</Checkbox>
            <div className="fields">
              <Field label={<code>shard_number</code>} hint="Number of shards. Leave empty for the server's default.">
                {(id) => <input id={id} className="input" type="number" min={1} value={form.shards} onChange={(event) => set({ shards: event.target.value })} />}
              </Field>
              {peers > 1 && (
                <Field label={<code>replication_factor</code>} hint="Replicas per shard. With 2, the data survives the loss of one peer.">
                  {(id) => <input id={id} className="input" type="number" min={1} value={replicationFactor} onChange={(event) => set({ replicationFactor: event.target.value })} />}
                </Field>
              )}
            </div>
          </div>
        </details>
        <RequestView request={request} />
        {state.errorMessage && <p className="bad" role="alert">{state.errorMessage}</p>}
        <footer>
          <button type="button" className="button" onClick={onClose}>Cancel</button>
          <button type="submit" className="button main" disabled={form.name === '' || state.busy}>{state.busy ? 'Working …' : 'Create'}</button>
        </footer>
      </form>
    </Dialog>
  );
}

function requestOf(form: Form, isCluster: boolean): ApiRequest {
  const params = ({ size, distance }: Vector) => ({ size: Number(size), distance, ...(form.onDisk ? { on_disk: true } : {}) });
  const [first] = form.vectors;
  const isPlain = form.vectors.length === 1 && first?.name === '';
  return {
    method: 'PUT',
    path: path('collections', form.name),
    body: {
      vectors: isPlain ? params(first) : Object.fromEntries(form.vectors.map((vector) => [vector.name, params(vector)])),
      ...(form.hasBm25 ? { sparse_vectors: { words: { modifier: 'idf' } } } : {}),
      ...(form.quantized ? { quantization_config: { scalar: { type: 'int8', always_ram: true } } } : {}),
      ...(form.shards === '' ? {} : { shard_number: Number(form.shards) }),
      ...(isCluster && form.replicationFactor !== '' ? { replication_factor: Number(form.replicationFactor) } : {}),
    },
  };
}
