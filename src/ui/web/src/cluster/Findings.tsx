// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { verdictLevels, verdictWords, type Finding } from '../api/health';
import { usePeerNames } from '../api/peers';
import { path, type ApiRequest } from '../api/request';
import { link } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { many } from '../ui/format';
import { Time } from '../ui/Quantity';
import { Sentence } from '../ui/ServerMessage';
import { Shape } from '../ui/StatusIcon';

/** What is wrong, what happens next by itself, and what a person can do; the worst first, and the same kind once. */
export function Findings({ findings, mayManage, onChange }: { findings: readonly Finding[]; mayManage: boolean; onChange: () => void }) {
  const groups = useMemo(() => groupsOf(findings), [findings]);
  if (groups.length === 0) return null;
  return (
    <section aria-label="Health findings">
      <ul className="findings">
        {groups.map((group) => <Group key={`${group[0]?.kind} ${group[0]?.severity}`} group={group} mayManage={mayManage} onChange={onChange} />)}
      </ul>
    </section>
  );
}

function groupsOf(findings: readonly Finding[]): Finding[][] {
  const groups = new Map<string, Finding[]>();
  for (const finding of findings) {
    const name = `${finding.severity} ${finding.kind}`;
    const group = groups.get(name);
    if (group) group.push(finding);
    else groups.set(name, [finding]);
  }
  return [...groups.values()];
}

const step = 20;

function Group({ group, mayManage, onChange }: { group: readonly Finding[]; mayManage: boolean; onChange: () => void }) {
  const [shown, setShown] = useState(1);
  const [first] = group;
  if (!first) return null;
  return (
    <li>
      <Shape level={verdictLevels[first.severity]} />
      <div className="finding-group">
        {group.slice(0, shown).map((finding, index) => <One key={index} finding={finding} mayManage={mayManage} onChange={onChange} />)}
        {group.length > shown && (
          <button type="button" className="as-link" onClick={() => setShown(shown === 1 ? step : shown + step)}>Show {many(group.length - shown, 'similar finding')}</button>
        )}
      </div>
    </li>
  );
}

function One({ finding, mayManage, onChange }: { finding: Finding; mayManage: boolean; onChange: () => void }) {
  const [isAsked, setAsked] = useState(false);
  const nameOf = usePeerNames();
  const remedy = remedyOf(finding);
  return (
    <div>
      <p>
        <strong>{verdictWords[finding.severity]}</strong> <Sentence text={finding.message} /> <span className="soft small"><Time value={finding.since} /></span>
        {finding.collection && <> <a className="small" href={link(['cluster'], { q: finding.collection })}>Show shards</a></>}
      </p>
      {finding.next && <p><b>Next:</b> <Sentence text={finding.next} /></p>}
      {finding.action && (
        <p>
          <b>Recommended action:</b> <Sentence text={remedy?.words ?? finding.action} />
          {remedy && (mayManage
            ? <> <button type="button" className="as-link" onClick={() => setAsked(true)}>Replicate to {nameOf(remedy.to)}</button></>
            : <> (target peer: {nameOf(remedy.to)})</>)}
        </p>
      )}
      {isAsked && remedy && (
        <Confirm title="Replicate shard" verb="Replicate" request={remedy.request} done="Shard transfer started." onDone={onChange} onClose={() => setAsked(false)}>
          Shard {finding.shard_id} of <b>{finding.collection}</b> is replicated from {nameOf(remedy.from)} to {nameOf(remedy.to)}. The shard keeps serving requests during the transfer.
        </Confirm>
      )}
    </div>
  );
}

interface Remedy { words: string; request: ApiRequest; from: string; to: string }

/** Where the server names the call with all its parameters, the page offers it as a button. */
function remedyOf({ action, collection }: Finding): Remedy | undefined {
  const found = /^(.*) with `replicate_shard`: shard_id (\d+), from_peer_id (\d+), to_peer_id (\d+)\.$/.exec(action ?? '');
  if (!found || collection === undefined) return undefined;
  const [, words = '', shard, from = '', to = ''] = found;
  const body = { replicate_shard: { shard_id: Number(shard), from_peer_id: Number(from), to_peer_id: Number(to) } };
  return { words: `${words}:`, request: { method: 'POST', path: `${path('collections', collection)}/cluster`, body }, from, to };
}
