// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState, type KeyboardEvent } from 'react';
import { jsonText, parseJson } from '../api/json';
import { prettyJson } from '../api/pretty';
import { useAnswer } from '../api/useRequest';
import { useParam } from '../app/route';
import type { PartProps } from '../collection/Collection';
import { columnsOf } from '../collection/fields';
import { add, type Condition } from '../collection/filter/filter';
import { vectorKinds } from '../collection/info';
import { useFields } from '../collection/useFields';
import { PointPanel } from '../collection/points/PointPanel';
import { readId } from '../collection/points/point';
import { JsonEditor } from '../editor/JsonEditor';
import { CopyButton } from '../ui/CopyButton';
import { many } from '../ui/format';
import { curlOf } from '../api/client';
import { Empty, Failed, Loading } from '../ui/State';
import { Checks } from './Diagnostics';
import { ExplainView } from './ExplainView';
import { Hits } from './Hits';
import { changed, isReady, kindOf, orderedBy, searchRequest, type Body } from './query';
import { QueryForm } from './QueryForm';
import { askSearch, type Answer } from './runSearch';
import '../collection/points/points.css';
import './search.css';

/** The editor is narrow. */
const bodyWidth = 46;

function readBody(text: string): Body | undefined {
  try {
    const found = parseJson(text);
    return typeof found === 'object' && found !== null && !Array.isArray(found) ? (found as Body) : undefined;
  } catch {
    return undefined;
  }
}

/** A search in one collection: the form, the same as JSON, the hits, and how they were found. */
export default function CollectionSearch({ collection, info, reload: reloadInfo }: PartProps) {
  const vectors = useMemo(() => vectorKinds(info), [info]);
  const { fields } = useFields(collection, info);
  const [sentText, setSent] = useParam('q');
  const [open, setOpen] = useParam('point');
  const [draft, setDraft] = useState<{ body: Body; text: string; from: string }>(() => startOf(sentText));
  // Another link to this page, such as "similar to this" of a hit.
  const now = draft.from === sentText ? draft : startOf(sentText);
  const change = (body: Body) => setDraft({ body, text: prettyJson(body, bodyWidth), from: sentText });
  const changeText = (text: string) => setDraft({ body: readBody(text) ?? now.body, text, from: sentText });

  function startOf(text: string) {
    const [first] = vectors;
    const body = readBody(text) ?? { query: '', ...(first && first.name !== '' ? { using: first.name } : {}), limit: 10, with_payload: true };
    return { body, text: prettyJson(body, bodyWidth), from: text };
  }

  const sent = useMemo(() => readBody(sentText), [sentText]);
  const isValid = readBody(now.text) !== undefined;
  const canRun = isValid && isReady(now.body);
  const run = (body: Body = now.body) => {
    if (!isReady(body)) return;
    const text = jsonText(body);
    setDraft({ body, text: prettyJson(body, bodyWidth), from: text });
    if (text === sentText) answer.reload();
    else setSent(text);
  };
  const answer = useAnswer<Answer>(sent && searchRequest(collection, sent), { fetch: askSearch });

  const columns = useMemo(() => {
    const ordered = orderedBy(sent);
    const found = columnsOf(fields, 4);
    return ordered === undefined || found.slice(0, 3).includes(ordered) ? found : [...found.slice(0, 2), ordered, ...found.slice(2, 3)];
  }, [fields, sent]);
  const openId = readId(open);
  const addCondition = (condition: Condition) => run(changed(now.body, { filter: add(now.body.filter ?? {}, condition) }));
  const isStale = sent !== undefined && jsonText(now.body) !== sentText;
  const hits = answer.data?.hits;
  // Not a form element: the dialogs of the filter are forms of their own.
  const onEnter = (event: KeyboardEvent) => {
    if (event.key === 'Enter' && event.target instanceof HTMLInputElement && !event.target.closest('dialog')) run();
  };
  return (
    <div className="search">
      <div className="search-left">
        <div className="search-form" onKeyDown={onEnter}>
          <QueryForm collection={collection} vectors={vectors} fields={fields} body={now.body} onChange={change}>
            <button type="button" className="button main" disabled={!canRun} onClick={() => run()}>Search</button>
          </QueryForm>
          {isStale && <p className="soft small">The query has changed. Run the search again to update the results.</p>}
        </div>
        <div className={`search-hits ${isStale ? 'is-old' : ''}`}>
          {answer.error && <Failed error={answer.error} />}
          {answer.loading && <Loading rows={10} />}
          {hits && sent && !answer.error && (
            hits.length > 0 ? (
              <Hits body={sent} hits={hits} columns={columns} fields={fields} chosen={open} onOpen={(hit) => setOpen(String(hit.id))} onFilter={addCondition} />
            ) : <Empty title="No results">{sent.filter && <button type="button" className="button" onClick={() => run(changed(now.body, { filter: undefined }))}>Search without the filter</button>}</Empty>
          )}
          {!sent && <Start canRun={canRun} kind={kindOf(now.body)} points={info.points_count} onSample={() => run({ query: { sample: 'random' }, limit: 10, with_payload: true })} />}
        </div>
      </div>
      <div className="search-right">
        <details className="search-json more" open={window.innerWidth > 1000}>
          <summary>Request body (JSON)</summary>
          <JsonEditor
            label="Query as JSON" value={now.text} onChange={(text) => { if (text !== now.text) changeText(text); }} onRun={run}
            request={`POST /collections/${encodeURIComponent(collection)}/points/query`} fields={fields.map(({ name }) => name)}
          />
          <div className="row apart">
            <span className={`small ${isValid ? 'soft' : 'bad'}`}>{isValid ? 'The JSON and the form stay in sync.' : 'The request body must be a valid JSON object.'}</span>
            <CopyButton text={curlOf(searchRequest(collection, now.body))} title="Copy as curl" />
          </div>
        </details>
        <div className="search-side">
          {openId !== undefined ? <PointPanel key={open} collection={collection} id={openId} onFilter={addCondition} onClose={() => setOpen('')} onChange={answer.reload} /> : (
            answer.data && sent && (
              <>
                {answer.data.explain ? (
                  <ExplainView collection={collection} explain={answer.data.explain} seconds={answer.data.seconds} fields={fields} onDone={() => { answer.reload(); reloadInfo(); }} />
                ) : <p className="soft small">The query plan is not available for grouped searches.</p>}
                <Checks key={sentText} collection={collection} body={sent} answer={answer.data} onOpen={setOpen} />
              </>
            )
          )}
        </div>
      </div>
    </div>
  );
}

function Start({ canRun, kind, points, onSample }: { canRun: boolean; kind: string; points: number; onSample: () => void }) {
  if (points === 0) return <Empty title="This collection has no points"><p className="soft">Add points on the “Points” tab first.</p></Empty>;
  return (
    <Empty title={canRun || kind !== 'similar' ? 'Ready to search' : `Search ${many(points, 'point')}`}>
      <p className="soft">The results appear here with their scores, next to the query plan.</p>
      <button type="button" className="button" onClick={onSample}>Show a random sample</button>
    </Empty>
  );
}
