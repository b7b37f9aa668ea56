// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { sendRaw } from '../api/client';
import { apiKey, isKeyRemembered, setApiKey } from '../api/apiKey';
import { Dialog } from '../ui/Dialog';
import { Checkbox, Field } from '../ui/Field';

interface Props { reason?: string; onClose: () => void }

/** Prompts for an API key or JWT, and stores it if the server accepts it. */
export function ApiKeyDialog({ reason, onClose }: Props) {
  const [key, setKey] = useState(apiKey());
  const [remember, setRemember] = useState(isKeyRemembered());
  const [errorMessage, setErrorMessage] = useState<string>();
  const save = async () => {
    const previous = { key: apiKey(), remember: isKeyRemembered() };
    setApiKey(key.trim(), remember);
    try {
      const response = await sendRaw({ method: 'GET', path: '/collections' });
      if (response.status < 400) {
        // Reload the page to discard all data that was fetched with the previous key.
        location.reload();
        return;
      }
      setErrorMessage(response.status === 401 || response.status === 403 ? 'The server rejected this key.' : `The server responded with status ${response.status}.`);
    } catch {
      setErrorMessage('Cannot reach the server.');
    }
    setApiKey(previous.key, previous.remember);
  };
  return (
    <Dialog title="API key" onClose={onClose}>
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          void save();
        }}
      >
        {reason && <p>{reason}</p>}
        <Field label="API key or JWT" errorMessage={errorMessage} hint="You can also use a read-only key or a JWT that is scoped to collections. The UI then offers only the permitted actions.">
          {(id) => <input id={id} className="input" type="password" value={key} onChange={(event) => setKey(event.target.value)} autoFocus autoComplete="off" />}
        </Field>
        <Checkbox checked={remember} onChange={setRemember}>Remember the key in this browser. Otherwise it is kept until this tab is closed.</Checkbox>
        <footer>
          <button type="button" className="button" onClick={onClose}>Cancel</button>
          <button type="submit" className="button main">Save</button>
        </footer>
      </form>
    </Dialog>
  );
}
