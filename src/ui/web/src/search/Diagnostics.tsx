// SPDX-License-Identifier: Apache-2.0
/** Two questions about hits: are they the best ones, and where is the one that I expected? */
import { useState } from 'react';
import { wordsOf } from '../api/client';
import { readId } from '../collection/points/point';
import { duration } from '../ui/format';
import { canCompare, exactBody, type Body } from './query';
import { recall } from './recall';
import { search, type Answer } from './runSearch';
import { whyNot } from './missingPoint';

interface Props { collection: string; body: Body; answer: Answer; onOpen: (id: string) => void }

export function Checks({ collection, body, answer, onOpen }: Props) {
  const [id, setId] = useState('');
  const [reason, setReason] = useState('');
  const [compared, setCompared] = useState<{ words: string; missed: string[] }>();
  const [busy, setBusy] = useState(false);
  const run = async (work: (signal: AbortSignal) => Promise<void>) => {
    setBusy(true);
    try {
      await work(AbortSignal.timeout(60_000));
    } catch (error) {
      setReason(wordsOf(error));
    }
    setBusy(false);
  };
  const compare = () => run(async (signal) => {
    const exact = await search(collection, exactBody(body), { signal });
    const { found, of, missed } = recall(answer.hits, exact.hits);
    const times = `Exact search took ${duration(exact.seconds)}, and this search took ${duration(answer.seconds)}`;
    setCompared({ words: of === 0 ? 'Exact search returns no results either.' : `Recall ${(found / of).toFixed(2)}: found ${found} of the ${of} exact results. ${times}.`, missed: missed.map((hit) => String(hit.id)) });
  });
  const ask = () => run(async (signal) => {
    const wanted = readId(id);
    setReason(wanted === undefined ? 'A point ID must be an unsigned integer or a UUID.' : await whyNot(collection, body, answer, wanted, signal));
  });
  return (
    <div className="checks" aria-busy={busy}>
      {canCompare(body) && (
        <div>
          <button type="button" className="button small" disabled={busy} onClick={() => void compare()}>Measure recall against exact search</button>
          {compared && (
            <p role="status">
              {compared.words}
              {compared.missed.length > 0 && <> Missed: {compared.missed.map((missed) => <button key={missed} type="button" className="button small plain" onClick={() => onOpen(missed)}>{missed}</button>)}</>}
            </p>
          )}
        </div>
      )}
      {body.group_by === undefined && <form onSubmit={(event) => { event.preventDefault(); if (id !== '') void ask(); }}>
        <div className="row">
          <input className="input id-box" aria-label="ID of the missing point" placeholder="Expected point ID" value={id} onChange={(event) => setId(event.target.value)} autoComplete="off" spellCheck={false} />
          <button type="submit" className="button small" disabled={busy || id === ''}>Explain missing point</button>
        </div>
        {reason !== '' && <p role="status">{reason}</p>}
      </form>}
    </div>
  );
}
