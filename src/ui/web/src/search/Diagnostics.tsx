// SPDX-License-Identifier: Apache-2.0
/** Search diagnostics: measures recall against exact search, and explains why an expected point is missing from the results. */
import { useState } from 'react';
import { messageOf } from '../api/client';
import { parsePointId } from '../collection/points/point';
import { duration } from '../ui/format';
import { canMeasureRecall, exactBody, type QueryBody } from './query';
import { recall } from './recall';
import { runSearch, type SearchResult } from './runSearch';
import { explainMissingPoint } from './missingPoint';

interface Props { collection: string; body: QueryBody; result: SearchResult; onOpen: (id: string) => void }

export function Diagnostics({ collection, body, result, onOpen }: Props) {
  const [id, setId] = useState('');
  const [reason, setReason] = useState('');
  const [recallReport, setRecallReport] = useState<{ summary: string; missed: string[] }>();
  const [busy, setBusy] = useState(false);
  const run = async (work: (signal: AbortSignal) => Promise<void>) => {
    setBusy(true);
    try {
      await work(AbortSignal.timeout(60_000));
    } catch (error) {
      setReason(messageOf(error));
    }
    setBusy(false);
  };
  const measureRecall = () => run(async (signal) => {
    const exact = await runSearch(collection, exactBody(body), { signal });
    const { found, total, missed } = recall(result.hits, exact.hits);
    const times = `Exact search took ${duration(exact.seconds)}, and this search took ${duration(result.seconds)}`;
    setRecallReport({ summary: total === 0 ? 'Exact search returns no results either.' : `Recall ${(found / total).toFixed(2)}: found ${found} of the ${total} exact results. ${times}.`, missed: missed.map((hit) => String(hit.id)) });
  });
  const explainMissing = () => run(async (signal) => {
    const pointId = parsePointId(id);
    setReason(pointId === undefined ? 'A point ID must be an unsigned integer or a UUID.' : await explainMissingPoint(collection, body, result, pointId, signal));
  });
  return (
    <div className="diagnostics" aria-busy={busy}>
      {canMeasureRecall(body) && (
        <div>
          <button type="button" className="button small" disabled={busy} onClick={() => void measureRecall()}>Measure recall against exact search</button>
          {recallReport && (
            <p role="status">
              {recallReport.summary}
              {recallReport.missed.length > 0 && <> Missed: {recallReport.missed.map((missed) => <button key={missed} type="button" className="button small plain" onClick={() => onOpen(missed)}>{missed}</button>)}</>}
            </p>
          )}
        </div>
      )}
      {body.group_by === undefined && <form onSubmit={(event) => { event.preventDefault(); if (id !== '') void explainMissing(); }}>
        <div className="row">
          <input className="input id-box" aria-label="ID of the missing point" placeholder="Expected point ID" value={id} onChange={(event) => setId(event.target.value)} autoComplete="off" spellCheck={false} />
          <button type="submit" className="button small" disabled={busy || id === ''}>Explain missing point</button>
        </div>
        {reason !== '' && <p role="status">{reason}</p>}
      </form>}
    </div>
  );
}
