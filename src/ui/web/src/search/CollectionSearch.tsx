// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState, type KeyboardEvent } from 'react';
import { jsonText, parseJson } from '../api/json';
import { prettyJson } from '../api/pretty';
import { useRequest } from '../api/useRequest';
import { useParam } from '../app/route';
import type { TabProps } from '../collection/Collection';
import { defaultColumns } from '../collection/fields';
import { addCondition, type Condition } from '../collection/filter/filter';
import { vectorKinds } from '../collection/info';
import { useFields } from '../collection/useFields';
import { PointPanel } from '../collection/points/PointPanel';
import { parsePointId } from '../collection/points/point';
import { JsonEditor } from '../editor/JsonEditor';
import { CopyButton } from '../ui/CopyButton';
import { pluralize } from '../ui/format';
import { curlCommand } from '../api/client';
import { Empty, Failed, Loading } from '../ui/State';
import { Diagnostics } from './Diagnostics';
import { ExplainView } from './ExplainView';
import { Hits } from './Hits';
import { updateBody, isReady, kindOf, orderedBy, searchRequest, type QueryBody } from './query';
import { QueryForm } from './QueryForm';
import { fetchSearch, type SearchResult } from './runSearch';
import '../collection/points/points.css';
import './search.css';

/** The line width for the request body, chosen to fit the narrow editor. */
const bodyWidth = 46;

function parseBody(text: string): QueryBody | undefined {
  try {
    const parsed = parseJson(text);
    return typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed) ? (parsed as QueryBody) : undefined;
  } catch {
    return undefined;
  }
}

/** Searches one collection. It shows the query form, the equivalent JSON, the results and the query plan. */
export default function CollectionSearch({ collection, info, reload: reloadInfo }: TabProps) {
  const vectors = useMemo(() => vectorKinds(info), [info]);
  const { fields } = useFields(collection, info);
  const [submittedText, setSubmittedText] = useParam('q');
  const [pointParam, setPointParam] = useParam('point');
  const [draft, setDraft] = useState<{ body: QueryBody; text: string; from: string }>(() => initialDraft(submittedText));
  // Discard the draft if the URL has changed, for example through "Find similar" on a result.
  const current = draft.from === submittedText ? draft : initialDraft(submittedText);
  const change = (body: QueryBody) => setDraft({ body, text: prettyJson(body, bodyWidth), from: submittedText });
  const changeText = (text: string) => setDraft({ body: parseBody(text) ?? current.body, text, from: submittedText });

  function initialDraft(text: string) {
    const [first] = vectors;
    const body = parseBody(text) ?? { query: '', ...(first && first.name !== '' ? { using: first.name } : {}), limit: 10, with_payload: true };
    return { body, text: prettyJson(body, bodyWidth), from: text };
  }

  const submitted = useMemo(() => parseBody(submittedText), [submittedText]);
  const isValid = parseBody(current.text) !== undefined;
  const canRun = isValid && isReady(current.body);
  const run = (body: QueryBody = current.body) => {
    if (!isReady(body)) return;
    const text = jsonText(body);
    setDraft({ body, text: prettyJson(body, bodyWidth), from: text });
    if (text === submittedText) result.reload();
    else setSubmittedText(text);
  };
  const result = useRequest<SearchResult>(submitted && searchRequest(collection, submitted), { fetch: fetchSearch });

  const columns = useMemo(() => {
    const ordered = orderedBy(submitted);
    const defaults = defaultColumns(fields, 4);
    return ordered === undefined || defaults.slice(0, 3).includes(ordered) ? defaults : [...defaults.slice(0, 2), ordered, ...defaults.slice(2, 3)];
  }, [fields, submitted]);
  const openId = parsePointId(pointParam);
  const addToFilter = (condition: Condition) => run(updateBody(current.body, { filter: addCondition(current.body.filter ?? {}, condition) }));
  const isStale = submitted !== undefined && jsonText(current.body) !== submittedText;
  const hits = result.data?.hits;
  // Handle Enter manually. A <form> is not possible here, because the filter dialogs contain forms and forms cannot nest.
  const onEnter = (event: KeyboardEvent) => {
    if (event.key === 'Enter' && event.target instanceof HTMLInputElement && !event.target.closest('dialog')) run();
  };
  return (
    <div className="search">
      <div className="search-left">
        <div className="search-form" onKeyDown={onEnter}>
          <QueryForm collection={collection} vectors={vectors} fields={fields} body={current.body} onChange={change}>
            <button type="button" className="button main" disabled={!canRun} onClick={() => run()}>Search</button>
          </QueryForm>
          {isStale && <p className="soft small">The query has changed. Run the search again to update the results.</p>}
        </div>
        <div className={`search-hits ${isStale ? 'is-stale' : ''}`}>
          {result.error && <Failed error={result.error} />}
          {result.loading && <Loading rows={10} />}
          {hits && submitted && !result.error && (
            hits.length > 0 ? (
              <Hits body={submitted} hits={hits} columns={columns} fields={fields} selected={pointParam} onOpen={(hit) => setPointParam(String(hit.id))} onFilter={addToFilter} />
            ) : <Empty title="No results">{submitted.filter && <button type="button" className="button" onClick={() => run(updateBody(current.body, { filter: undefined }))}>Search without the filter</button>}</Empty>
          )}
          {!submitted && <SearchPrompt canRun={canRun} kind={kindOf(current.body)} points={info.points_count} onSample={() => run({ query: { sample: 'random' }, limit: 10, with_payload: true })} />}
        </div>
      </div>
      <div className="search-right">
        <details className="search-json more" open={window.innerWidth > 1000}>
          <summary>Request body (JSON)</summary>
          <JsonEditor
            label="Query as JSON" value={current.text} onChange={(text) => { if (text !== current.text) changeText(text); }} onRun={run}
            request={`POST /collections/${encodeURIComponent(collection)}/points/query`} fields={fields.map(({ name }) => name)}
          />
          <div className="row apart">
            <span className={`small ${isValid ? 'soft' : 'bad'}`}>{isValid ? 'The JSON and the form stay in sync.' : 'The request body must be a valid JSON object.'}</span>
            <CopyButton text={curlCommand(searchRequest(collection, current.body))} title="Copy as curl" />
          </div>
        </details>
        <div className="search-side">
          {openId !== undefined ? <PointPanel key={pointParam} collection={collection} id={openId} onFilter={addToFilter} onClose={() => setPointParam('')} onChange={result.reload} /> : (
            result.data && submitted && (
              <>
                {result.data.explain ? (
                  <ExplainView collection={collection} explain={result.data.explain} seconds={result.data.seconds} fields={fields} onDone={() => { result.reload(); reloadInfo(); }} />
                ) : <p className="soft small">The query plan is not available for grouped searches.</p>}
                <Diagnostics key={submittedText} collection={collection} body={submitted} result={result.data} onOpen={setPointParam} />
              </>
            )
          )}
        </div>
      </div>
    </div>
  );
}

function SearchPrompt({ canRun, kind, points, onSample }: { canRun: boolean; kind: string; points: number; onSample: () => void }) {
  if (points === 0) return <Empty title="This collection has no points"><p className="soft">Add points on the “Points” tab first.</p></Empty>;
  return (
    <Empty title={canRun || kind !== 'nearest' ? 'Ready to search' : `Search ${pluralize(points, 'point')}`}>
      <p className="soft">The results appear here with their scores, next to the query plan.</p>
      <button type="button" className="button" onClick={onSample}>Show a random sample</button>
    </Empty>
  );
}
