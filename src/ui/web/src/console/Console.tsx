// SPDX-License-Identifier: Apache-2.0
/** The REST console: a request editor with autocompletion, and the response. */
import { useCallback, useEffect, useRef, useState } from 'react';
import type { EditorView } from '@codemirror/view';
import { send, sendRaw, messageOf, type ApiResponse } from '../api/client';
import { path, type ApiRequest } from '../api/request';
import { apiPrefix } from '../api/prefix';
import { navigate, link, useRoute } from '../app/route';
import { createEditor, completeBody, completeLine } from '../editor/editor';
import { Dialog } from '../ui/Dialog';
import { Empty } from '../ui/State';
import { ResponseView } from './ResponseView';
import { clearHistory, addToHistory, loadHistory } from './history';
import { blockAt, hasSecret, parseRequest } from './requestParser';
import './console.css';

const draftStorageKey = `qdrantd-draft:${apiPrefix}`;
const initialText = `GET /collections

GET /cluster/health

# Place the cursor in a request and press Ctrl+Enter.
`;

interface Exchange { request: ApiRequest; response?: ApiResponse; error?: string }

export default function Console() {
  const { query } = useRoute();
  const container = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const names = useCompletionNames();
  const [exchange, setExchange] = useState<Exchange>();
  const [errorMessage, setErrorMessage] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [historyEntries, setHistoryEntries] = useState<string[]>();
  const inFlight = useRef<AbortController>(null);

  const run = useCallback(async () => {
    const editor = view.current;
    const block = editor && blockAt(editor.state.doc.toString(), editor.state.selection.main.head);
    if (!block) return setErrorMessage('Start a line with a method and a path, such as GET /collections.');
    let request: ApiRequest;
    try {
      request = parseRequest(block, location.origin + apiPrefix);
    } catch (error) {
      return setErrorMessage(messageOf(error));
    }
    setErrorMessage(undefined);
    // Use the editor's exact text, so that the request in the URL can be found in the editor again.
    const text = editor.state.doc.sliceString(block.from, block.to).trim();
    const isPrivate = hasSecret(text);
    if (!isPrivate) addToHistory(text);
    navigate(link(['console'], { request: isPrivate || text.length >= 4000 ? undefined : text }), true);
    inFlight.current?.abort();
    const controller = (inFlight.current = new AbortController());
    setBusy(true);
    try {
      setExchange({ request, response: await sendRaw(request, { signal: controller.signal }) });
    } catch (error) {
      if (!controller.signal.aborted) setExchange({ request, error: messageOf(error) });
    }
    if (inFlight.current === controller) setBusy(false);
  }, []);

  const latest = useRef({ run, names, text: query.request });
  latest.current = { run, names, text: query.request };

  useEffect(() => {
    if (!container.current) return;
    const draft = sessionStorage.getItem(draftStorageKey) ?? initialText;
    const linkedRequest = latest.current.text;
    const editor = (view.current = createEditor({
      parent: container.current,
      text: linkedRequest === undefined || draft.includes(linkedRequest) ? draft : `${linkedRequest}\n\n${draft}`,
      label: 'Requests',
      complete: (context) => {
        const text = context.state.doc.toString();
        const block = blockAt(text, context.pos);
        const isBody = block !== undefined && context.pos >= block.bodyFrom && /^\s*\{/.test(text.slice(block.bodyFrom, context.pos));
        return isBody ? completeBody(context, block.method, block.path, block.bodyFrom, latest.current.names) : completeLine(context, latest.current.names);
      },
      onChange: (text) => sessionStorage.setItem(draftStorageKey, text),
      onRun: () => void latest.current.run(),
    }));
    const cursor = linkedRequest === undefined ? 0 : Math.max(0, editor.state.doc.toString().indexOf(linkedRequest));
    editor.dispatch({ selection: { anchor: cursor } });
    editor.focus();
    return () => editor.destroy();
  }, []);

  const insert = useCallback((text: string) => {
    const editor = view.current;
    if (!editor) return;
    editor.dispatch({ changes: { from: 0, insert: `${text}\n\n` }, selection: { anchor: 0 } });
    editor.focus();
  }, []);

  // Handle a link to another request while the console is already open.
  useEffect(() => {
    if (query.request !== undefined && !view.current?.state.doc.toString().includes(query.request)) insert(query.request);
  }, [query.request, insert]);

  return (
    <div className="stack">
      <div className="row apart">
        <h1>Console</h1>
        <div className="row">
          <button type="button" className="button" onClick={() => setHistoryEntries(loadHistory())}>History</button>
          {isBusy ? (
            <button type="button" className="button" onClick={() => { inFlight.current?.abort(); setBusy(false); }}>Cancel</button>
          ) : (
            <button type="button" className="button main" onClick={() => void run()}>Send <span className="small">Ctrl+Enter</span></button>
          )}
        </div>
      </div>
      <div className="console">
        <div>
          <div ref={container} className="editor" />
          {errorMessage && <p className="bad" role="alert">{errorMessage}</p>}
        </div>
        <div aria-busy={isBusy} aria-live="polite">
          {exchange?.response && <ResponseView request={exchange.request} response={exchange.response} />}
          {exchange?.error && <p className="bad" role="alert">{exchange.error}</p>}
          {!exchange && (
            <Empty title="No response yet">
              <p className="soft">The editor completes methods, paths, collection names and fields as you type. The URL of this page includes the last request that you sent, unless that request contains a secret.</p>
            </Empty>
          )}
        </div>
      </div>
      {historyEntries && (
        <Dialog title="Request history" onClose={() => setHistoryEntries(undefined)} wide>
          {historyEntries.length === 0 && <Empty title="No requests yet" />}
          <ol className="history">
            {historyEntries.map((text) => (
              <li key={text}>
                <button type="button" onClick={() => { insert(text); setHistoryEntries(undefined); }}><code>{text.slice(0, 400)}</code></button>
              </li>
            ))}
          </ol>
          {historyEntries.length > 0 && <footer><button type="button" className="button danger" onClick={() => { clearHistory(); setHistoryEntries([]); }}>Clear history</button></footer>}
        </Dialog>
      )}
    </div>
  );
}

/** Provides names for autocompletion. Collections are loaded immediately, and a collection's indexed fields on first use. */
function useCompletionNames() {
  const [collections, setCollections] = useState<readonly string[]>([]);
  const fields = useRef(new Map<string, readonly string[]>());
  useEffect(() => {
    const controller = new AbortController();
    send<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' }, { signal: controller.signal, background: true }).then(
      (result) => setCollections(result.collections.map(({ name }) => name).sort()),
      () => {}, // Autocompletion still works without collection names.
    );
    return () => controller.abort();
  }, []);
  const fieldsOf = useCallback((collection: string | undefined): readonly string[] => {
    if (collection === undefined) return [];
    const cached = fields.current.get(collection);
    if (cached) return cached;
    fields.current.set(collection, []);
    send<{ payload_schema: Record<string, unknown> }>({ method: 'GET', path: path('collections', decodeURIComponent(collection)) }, { background: true }).then(
      (result) => fields.current.set(collection, Object.keys(result.payload_schema)),
      () => {}, // Autocompletion still works without field names.
    );
    return [];
  }, []);
  return { collections, fields: fieldsOf };
}
