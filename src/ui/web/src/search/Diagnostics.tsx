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
    const times = `exact search took ${duration(exact.seconds)}, this one ${duration(answer.seconds)}`;
    setCompared({ words: of === 0 ? 'An exact search finds nothing either.' : `${found} of the ${of} best were found (recall ${(found / of).toFixed(2)}); ${times}.`, missed: missed.map((hit) => String(hit.id)) });
  });
  const ask = () => run(async (signal) => {
    const wanted = readId(id);
    setReason(wanted === undefined ? 'That is no id: digits, or a UUID.' : await whyNot(collection, body, answer, wanted, signal));
  });
  return (
    <div className="checks" aria-busy={busy}>
      {canCompare(body) && (
        <div>
          <button type="button" className="button small" disabled={busy} onClick={() => void compare()}>Compare with an exact search</button>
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
          <input className="input id-box" aria-label="Id of the point that is missing" placeholder="Id you expected" value={id} onChange={(event) => setId(event.target.value)} autoComplete="off" spellCheck={false} />
          <button type="submit" className="button small" disabled={busy || id === ''}>Why not this one?</button>
        </div>
        {reason !== '' && <p role="status">{reason}</p>}
      </form>}
    </div>
  );
}
