// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState, type ReactNode } from 'react';
import { send, messageOf } from '../../api/client';
import type { ApiRequest } from '../../api/request';
import { JsonEditor } from '../../editor/JsonEditor';
import { Dialog } from '../../ui/Dialog';
import { RequestView } from '../../ui/RequestView';
import { toast } from '../../ui/Toast';

interface Props {
  title: string;
  label: string;
  text: string;
  confirmLabel: string;
  successMessage: string;
  /** Builds the request from the editor's text. Throws if the text is invalid. */
  request: (text: string) => ApiRequest;
  /** The route whose body schema drives autocompletion. */
  route?: string;
  fields?: readonly string[];
  children?: ReactNode;
  onDone: () => void;
  onClose: () => void;
}

/** A dialog that edits JSON and sends the request that is built from it. */
export function JsonDialog({ title, label, text: initial, confirmLabel, successMessage, request, route, fields, children, onDone, onClose }: Props) {
  const [text, setText] = useState(initial);
  const [state, setState] = useState<{ busy: boolean; errorMessage?: string }>({ busy: false });
  const parsed = useMemo((): { request?: ApiRequest; errorMessage?: string } => {
    try {
      return { request: request(text) };
    } catch (error) {
      return { errorMessage: messageOf(error) };
    }
  }, [request, text]);
  const run = async () => {
    if (!parsed.request || state.busy) return;
    setState({ busy: true });
    try {
      await send(parsed.request);
      toast(successMessage);
      onClose();
      onDone();
    } catch (error) {
      setState({ busy: false, errorMessage: messageOf(error) });
    }
  };
  return (
    <Dialog title={title} onClose={onClose} wide isUnsaved={text !== initial}>
      {children}
      <div className="json-dialog-editor"><JsonEditor label={label} value={text} onChange={setText} request={route} fields={fields} onRun={() => void run()} minHeight="160px" /></div>
      {parsed.request && <details className="more"><summary>Request</summary><RequestView request={parsed.request} /></details>}
      {(state.errorMessage ?? parsed.errorMessage) && <p className="bad small" role="alert">{state.errorMessage ?? parsed.errorMessage}</p>}
      <footer>
        <button type="button" className="button" onClick={onClose}>Cancel</button>
        <button type="button" className="button main" disabled={!parsed.request || state.busy} onClick={() => void run()}>{state.busy ? 'Working …' : confirmLabel}</button>
      </footer>
    </Dialog>
  );
}
