// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { send, messageOf } from '../api/client';
import type { ApiRequest } from '../api/request';
import { Confirm } from '../ui/Confirm';
import { Dialog } from '../ui/Dialog';
import { Field } from '../ui/Field';
import { RequestView } from '../ui/RequestView';
import { toast } from '../ui/Toast';

export interface Alias { alias_name: string; collection_name: string }

interface Props { collection: string; aliases: readonly Alias[]; onChange: () => void; onClose: () => void }

/** Manages the aliases of a collection. An alias that points to another collection is switched atomically, in one request. */
export function AliasDialog({ collection, aliases, onChange, onClose }: Props) {
  const [name, setName] = useState('');
  const [errorMessage, setErrorMessage] = useState<string>();
  const [aliasToDelete, setAliasToDelete] = useState<string>();
  const own = aliases.filter((alias) => alias.collection_name === collection);
  const existing = aliases.find((alias) => alias.alias_name === name && alias.collection_name !== collection);
  const aliasRequest = (...actions: unknown[]): ApiRequest => ({ method: 'POST', path: '/collections/aliases', body: { actions } });
  const create = { create_alias: { collection_name: collection, alias_name: name } };
  const request = existing ? aliasRequest({ delete_alias: { alias_name: name } }, create) : aliasRequest(create);
  const run = async () => {
    try {
      await send(request);
      toast(`Alias ${name} now points to ${collection}.`);
      setErrorMessage(undefined);
      setName('');
      onChange();
    } catch (error) {
      setErrorMessage(messageOf(error));
    }
  };
  return (
    <Dialog title={`Aliases of ${collection}`} onClose={onClose}>
      <p className="soft">An alias is an alternative name for a collection. Switch it atomically to move clients to another collection, for example after re-embedding with a newer model.</p>
      {own.length > 0 && (
        <ul className="plain-list">
          {own.map(({ alias_name: alias }) => (
            <li key={alias} className="row apart">
              <span>{alias}</span>
              <button type="button" className="button small danger" onClick={() => setAliasToDelete(alias)}>Delete …</button>
            </li>
          ))}
        </ul>
      )}
      <form className="stack" onSubmit={(event) => { event.preventDefault(); if (name !== '') void run(); }}>
        <Field label="New alias" errorMessage={errorMessage} hint={existing && `This alias currently points to ${existing.collection_name} and will be switched to this collection.`}>
          {(id) => <input id={id} className="input" value={name} onChange={(event) => setName(event.target.value)} autoFocus autoComplete="off" spellCheck={false} />}
        </Field>
        {name !== '' && <RequestView request={request} />}
        <footer><button type="submit" className="button main" disabled={name === ''}>{existing ? 'Switch alias' : 'Create alias'}</button></footer>
      </form>
      {aliasToDelete !== undefined && (
        <Confirm
          title="Delete alias" confirmLabel="Delete" request={aliasRequest({ delete_alias: { alias_name: aliasToDelete } })} successMessage={`Alias ${aliasToDelete} deleted.`}
          onDone={onChange} onClose={() => setAliasToDelete(undefined)}
        >
          Requests that use the alias <b>{aliasToDelete}</b> will fail. The collection is not affected.
        </Confirm>
      )}
    </Dialog>
  );
}
