// SPDX-License-Identifier: Apache-2.0
/** Any request to the server, typed with completion, and its answer. */
import { useCallback, useEffect, useRef, useState } from 'react';
import type { EditorView } from '@codemirror/view';
import { send, sendRaw, wordsOf, type Answer } from '../api/client';
import { path, type ApiRequest } from '../api/request';
import { apiPrefix } from '../api/prefix';
import { go, link, useRoute } from '../app/route';
import { createEditor, completeBody, completeLine } from '../editor/editor';
import { Dialog } from '../ui/Dialog';
import { Empty } from '../ui/State';
import { AnswerView } from './ResponseView';
import { forget, remember, sentBefore } from './history';
import { blockAt, hasSecret, requestOf } from './requestParser';
import './console.css';

const draftName = `qdrantd-draft:${apiPrefix}`;
const firstText = `GET /collections

GET /cluster/health

# Place the cursor in a request and press Ctrl+Enter.
`;

interface Shown { request: ApiRequest; answer?: Answer; error?: string }

export default function Console() {
  const { query } = useRoute();
  const box = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView>(null);
  const names = useNames();
  const [shown, setShown] = useState<Shown>();
  const [problem, setProblem] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [past, setPast] = useState<string[]>();
  const running = useRef<AbortController>(null);

  const run = useCallback(async () => {
    const editor = view.current;
    const block = editor && blockAt(editor.state.doc.toString(), editor.state.selection.main.head);
    if (!block) return setProblem('Start a line with a method and a path, such as GET /collections.');
    let request: ApiRequest;
    try {
      request = requestOf(block, location.origin + apiPrefix);
    } catch (error) {
      return setProblem(wordsOf(error));
    }
    setProblem(undefined);
    // As it stands in the editor, where a link to it is then found.
    const text = editor.state.doc.sliceString(block.from, block.to).trim();
    const isPrivate = hasSecret(text);
    if (!isPrivate) remember(text);
    go(link(['console'], { request: isPrivate || text.length >= 4000 ? undefined : text }), true);
    running.current?.abort();
    const stop = (running.current = new AbortController());
    setBusy(true);
    try {
      setShown({ request, answer: await sendRaw(request, { signal: stop.signal }) });
    } catch (error) {
      if (!stop.signal.aborted) setShown({ request, error: wordsOf(error) });
    }
    if (running.current === stop) setBusy(false);
  }, []);

  const latest = useRef({ run, names, text: query.request });
  latest.current = { run, names, text: query.request };

  useEffect(() => {
    if (!box.current) return;
    const draft = sessionStorage.getItem(draftName) ?? firstText;
    const asked = latest.current.text;
    const editor = (view.current = createEditor({
      parent: box.current,
      text: asked === undefined || draft.includes(asked) ? draft : `${asked}\n\n${draft}`,
      label: 'Requests',
      complete: (context) => {
        const text = context.state.doc.toString();
        const block = blockAt(text, context.pos);
        const isBody = block !== undefined && context.pos >= block.bodyFrom && /^\s*\{/.test(text.slice(block.bodyFrom, context.pos));
        return isBody ? completeBody(context, block.method, block.path, block.bodyFrom, latest.current.names) : completeLine(context, latest.current.names);
      },
      onChange: (text) => sessionStorage.setItem(draftName, text),
      onRun: () => void latest.current.run(),
    }));
    const begin = asked === undefined ? 0 : Math.max(0, editor.state.doc.toString().indexOf(asked));
    editor.dispatch({ selection: { anchor: begin } });
    editor.focus();
    return () => editor.destroy();
  }, []);

  const insert = useCallback((text: string) => {
    const editor = view.current;
    if (!editor) return;
    editor.dispatch({ changes: { from: 0, insert: `${text}\n\n` }, selection: { anchor: 0 } });
    editor.focus();
  }, []);

  // A link to another request while the console is open.
  useEffect(() => {
    if (query.request !== undefined && !view.current?.state.doc.toString().includes(query.request)) insert(query.request);
  }, [query.request, insert]);

  return (
    <div className="stack">
      <div className="row apart">
        <h1>Console</h1>
        <div className="row">
          <button type="button" className="button" onClick={() => setPast(sentBefore())}>History</button>
          {isBusy ? (
            <button type="button" className="button" onClick={() => { running.current?.abort(); setBusy(false); }}>Cancel</button>
          ) : (
            <button type="button" className="button main" onClick={() => void run()}>Send <span className="small">Ctrl+Enter</span></button>
          )}
        </div>
      </div>
      <div className="console">
        <div>
          <div ref={box} className="editor" />
          {problem && <p className="bad" role="alert">{problem}</p>}
        </div>
        <div aria-busy={isBusy} aria-live="polite">
          {shown?.answer && <AnswerView request={shown.request} answer={shown.answer} />}
          {shown?.error && <p className="bad" role="alert">{shown.error}</p>}
          {!shown && (
            <Empty title="No response yet">
              <p className="soft">The editor completes methods, paths, collection names and fields as you type. The URL of this page includes the last request that you sent, unless that request contains a secret.</p>
            </Empty>
          )}
        </div>
      </div>
      {past && (
        <Dialog title="Request history" onClose={() => setPast(undefined)} wide>
          {past.length === 0 && <Empty title="No requests yet" />}
          <ol className="past">
            {past.map((text) => (
              <li key={text}>
                <button type="button" onClick={() => { insert(text); setPast(undefined); }}><code>{text.slice(0, 400)}</code></button>
              </li>
            ))}
          </ol>
          {past.length > 0 && <footer><button type="button" className="button danger" onClick={() => { forget(); setPast([]); }}>Clear history</button></footer>}
        </Dialog>
      )}
    </div>
  );
}

/** Names for the completion: collections now, fields of a collection once somebody types in a body for it. */
function useNames() {
  const [collections, setCollections] = useState<readonly string[]>([]);
  const fields = useRef(new Map<string, readonly string[]>());
  useEffect(() => {
    const stop = new AbortController();
    send<{ collections: { name: string }[] }>({ method: 'GET', path: '/collections' }, { signal: stop.signal, background: true }).then(
      (found) => setCollections(found.collections.map(({ name }) => name).sort()),
      () => {}, // completion goes on without names
    );
    return () => stop.abort();
  }, []);
  const fieldsOf = useCallback((collection: string | undefined): readonly string[] => {
    if (collection === undefined) return [];
    const known = fields.current.get(collection);
    if (known) return known;
    fields.current.set(collection, []);
    send<{ payload_schema: Record<string, unknown> }>({ method: 'GET', path: path('collections', decodeURIComponent(collection)) }, { background: true }).then(
      (found) => fields.current.set(collection, Object.keys(found.payload_schema)),
      () => {}, // as above
    );
    return [];
  }, []);
  return { collections, fields: fieldsOf };
}
