// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { sendRaw } from '../api/client';
import { apiKey, isKeyRemembered, setApiKey } from '../api/apiKey';
import { Dialog } from '../ui/Dialog';
import { Check, Field } from '../ui/Field';

interface Props { reason?: string; onClose: () => void }

/** Asks for a key or a token, tries it, and keeps it. */
export function KeyDialog({ reason, onClose }: Props) {
  const [key, setKey] = useState(apiKey());
  const [remember, setRemember] = useState(isKeyRemembered());
  const [problem, setProblem] = useState<string>();
  const save = async () => {
    const before = { key: apiKey(), remember: isKeyRemembered() };
    setApiKey(key.trim(), remember);
    try {
      const answer = await sendRaw({ method: 'GET', path: '/collections' });
      if (answer.status < 400) {
        // Everything that was loaded with the old key is loaded anew.
        location.reload();
        return;
      }
      setProblem(answer.status === 401 || answer.status === 403 ? 'The server does not take this key.' : `The server answered ${answer.status}.`);
    } catch {
      setProblem('The server does not answer.');
    }
    setApiKey(before.key, before.remember);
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
        <Field label="Key or token" problem={problem} hint="A read-only key or a token for single collections works, too; the page then shows what it may do.">
          {(id) => <input id={id} className="input" type="password" value={key} onChange={(event) => setKey(event.target.value)} autoFocus autoComplete="off" />}
        </Field>
        <Check checked={remember} onChange={setRemember}>Keep it in this browser; otherwise it is forgotten with this tab</Check>
        <footer>
          <button type="button" className="button" onClick={onClose}>Cancel</button>
          <button type="submit" className="button main">Use it</button>
        </footer>
      </form>
    </Dialog>
  );
}
