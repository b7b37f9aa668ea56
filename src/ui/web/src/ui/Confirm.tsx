// SPDX-License-Identifier: Apache-2.0
import { useState, type ReactNode } from 'react';
import { send, messageOf } from '../api/client';
import type { ApiRequest } from '../api/request';
import { Dialog } from './Dialog';
import { Field } from './Field';
import { RequestView } from './RequestView';
import { toast } from './Toast';

interface Props {
  /** The action, such as "Delete collection". */
  title: string;
  /** An explanation of the consequences. */
  children: ReactNode;
  /** A name that the user must type to confirm. Use it only for irreversible actions. */
  name?: string;
  /** The label of the submit button. */
  confirmLabel: string;
  request: ApiRequest;
  /** The toast that is shown on success. */
  successMessage: string;
  onDone?: () => void;
  onClose: () => void;
}

/** A confirmation dialog that shows a request and sends it when the user confirms. */
export function Confirm({ title, children, name, confirmLabel, request, successMessage, onDone, onClose }: Props) {
  const [typed, setTyped] = useState('');
  const [state, setState] = useState<{ busy: boolean; error?: string }>({ busy: false });
  const isReady = (name === undefined || typed === name) && !state.busy;
  const run = async () => {
    setState({ busy: true });
    try {
      await send(request);
      toast(successMessage);
      onClose();
      onDone?.();
    } catch (error) {
      setState({ busy: false, error: messageOf(error) });
    }
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          if (isReady) void run();
        }}
      >
        <div>{children}</div>
        {name !== undefined && (
          <Field label={<>Type <code>{name}</code> to confirm</>}>
            {(id) => <input id={id} className="input" value={typed} onChange={(event) => setTyped(event.target.value)} autoFocus autoComplete="off" spellCheck={false} />}
          </Field>
        )}
        <RequestView request={request} />
        {state.error && <p className="bad" role="alert">{state.error}</p>}
        <footer>
          <button type="button" className="button" onClick={onClose}>Cancel</button>
          <button type="submit" className={`button main ${name === undefined ? '' : 'danger'}`} disabled={!isReady}>{state.busy ? 'Working …' : confirmLabel}</button>
        </footer>
      </form>
    </Dialog>
  );
}
