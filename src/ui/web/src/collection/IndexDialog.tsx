// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { send, messageOf } from '../api/client';
import { Dialog } from '../ui/Dialog';
import { Checkbox, Field, Select } from '../ui/Field';
import { RequestView } from '../ui/RequestView';
import { toast } from '../ui/Toast';
import type { PayloadField } from './fields';
import { emptyIndex, indexRequest, indexTypes, type IndexForm } from './indexRequest';

interface Props { collection: string; fields: readonly PayloadField[]; name?: string; onDone: () => void; onClose: () => void }

const languages = ['', 'english', 'german', 'french', 'spanish', 'italian', 'dutch', 'portuguese', 'russian', 'swedish', 'danish', 'norwegian', 'finnish', 'hungarian', 'romanian', 'turkish', 'greek', 'arabic', 'tamil', 'armenian'];

export function IndexDialog({ collection, fields, name, onDone, onClose }: Props) {
  const unindexed = fields.filter(({ index, type }) => index === undefined && type !== 'object');
  const typeOf = (fieldName: string) => fields.find((field) => field.name === fieldName)?.type;
  const initialName = name ?? unindexed[0]?.name ?? '';
  const [form, setForm] = useState(() => emptyIndex(initialName, typeOf(initialName)));
  const [state, setState] = useState<{ busy: boolean; errorMessage?: string }>({ busy: false });
  const set = (change: Partial<IndexForm>) => setForm((old) => ({ ...old, ...change }));
  const request = indexRequest(collection, form);
  const run = async () => {
    setState({ busy: true });
    try {
      await send(request);
      toast(`Payload index on ${form.name} created.`);
      onClose();
      onDone();
    } catch (error) {
      setState({ busy: false, errorMessage: messageOf(error) });
    }
  };
  return (
    <Dialog title="Create payload index" onClose={onClose}>
      <form className="stack" onSubmit={(event) => { event.preventDefault(); if (!state.busy && form.name !== '') void run(); }}>
        <div className="fields">
          <Field label={<code>field_name</code>} hint="The payload field to index.">
            {(id) => (
              <>
                <input id={id} className="input" value={form.name} list={`${id}-fields`} required autoComplete="off" spellCheck={false} onChange={(event) => setForm(emptyIndex(event.target.value, typeOf(event.target.value) ?? form.type))} />
                <datalist id={`${id}-fields`}>{unindexed.map((field) => <option key={field.name} value={field.name} />)}</datalist>
              </>
            )}
          </Field>
          <Field label={<code>field_schema</code>} hint={indexTypes.find(({ value }) => value === form.type)?.description}>
            {(id) => <Select id={id} value={form.type} options={indexTypes} onChange={(type) => set({ type })} />}
          </Field>
        </div>
        {(form.type === 'keyword' || form.type === 'uuid') && (
          <Checkbox checked={form.isTenant} onChange={(isTenant) => set({ isTenant })}>Tenant field (<code>is_tenant</code>): most searches filter by a single value, such as one customer</Checkbox>
        )}
        {form.type === 'text' && (
          <>
            <div className="fields">
              <Field label={<code>tokenizer</code>} hint="How the text is split into tokens.">
                {(id) => (
                  <Select id={id} value={form.tokenizer} onChange={(tokenizer) => set({ tokenizer })} options={[
                    { value: 'word', title: 'word (split at punctuation and whitespace)' }, { value: 'whitespace', title: 'whitespace (split at whitespace)' }, { value: 'prefix', title: 'prefix (words and their prefixes)' }, { value: 'multilingual', title: 'multilingual (all writing systems)' },
                  ]} />
                )}
              </Field>
              <Field label={<code>stemmer</code>} hint="The language of the Snowball stemmer.">
                {(id) => <Select id={id} value={form.language} onChange={(language) => set({ language })} options={languages.map((value) => ({ value, title: value || 'none' }))} />}
              </Field>
            </div>
            <Checkbox checked={form.phrases} onChange={(phrases) => set({ phrases })}>Support phrase search (<code>phrase_matching</code>), which uses more memory</Checkbox>
          </>
        )}
        <details className="more">
          <summary>Memory placement (<code>memory</code>)</summary>
          <Select label="Memory placement" value={form.memory} onChange={(memory) => set({ memory })} options={[
            { value: 'pinned', title: 'pinned (kept in RAM, fastest)' }, { value: 'cached', title: 'cached (on disk, preloaded into the page cache)' }, { value: 'cold', title: 'cold (on disk, read on demand)' },
          ]} />
        </details>
        <RequestView request={request} />
        {state.errorMessage && <p className="bad" role="alert">{state.errorMessage}</p>}
        <footer>
          <button type="button" className="button" onClick={onClose}>Cancel</button>
          <button type="submit" className="button main" disabled={state.busy || form.name === ''}>{state.busy ? 'Building …' : 'Create index'}</button>
        </footer>
      </form>
    </Dialog>
  );
}
