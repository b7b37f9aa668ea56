// SPDX-License-Identifier: Apache-2.0
import { useMemo, useState } from 'react';
import { verdictLevels, verdictLabels, type Finding } from '../api/health';
import { usePeerNames } from '../api/peers';
import { path, type ApiRequest } from '../api/request';
import { link } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { pluralize } from '../ui/format';
import { Time } from '../ui/Quantity';
import { ServerMessage } from '../ui/ServerMessage';
import { StatusIcon } from '../ui/StatusIcon';

/** Lists the health findings, most severe first. Findings of the same kind and severity are collapsed into a group. */
export function Findings({ findings, canManage, onChange }: { findings: readonly Finding[]; canManage: boolean; onChange: () => void }) {
  const groups = useMemo(() => groupFindings(findings), [findings]);
  if (groups.length === 0) return null;
  return (
    <section aria-label="Health findings">
      <ul className="findings">
        {groups.map((group) => <FindingGroup key={`${group[0]?.kind} ${group[0]?.severity}`} group={group} canManage={canManage} onChange={onChange} />)}
      </ul>
    </section>
  );
}

function groupFindings(findings: readonly Finding[]): Finding[][] {
  const groups = new Map<string, Finding[]>();
  for (const finding of findings) {
    const key = `${finding.severity} ${finding.kind}`;
    const group = groups.get(key);
    if (group) group.push(finding);
    else groups.set(key, [finding]);
  }
  return [...groups.values()];
}

const pageSize = 20;

function FindingGroup({ group, canManage, onChange }: { group: readonly Finding[]; canManage: boolean; onChange: () => void }) {
  const [visibleCount, setVisibleCount] = useState(1);
  const [first] = group;
  if (!first) return null;
  return (
    <li>
      <StatusIcon level={verdictLevels[first.severity]} />
      <div className="finding-group">
        {group.slice(0, visibleCount).map((finding, index) => <FindingItem key={index} finding={finding} canManage={canManage} onChange={onChange} />)}
        {group.length > visibleCount && (
          <button type="button" className="as-link" onClick={() => setVisibleCount(visibleCount === 1 ? pageSize : visibleCount + pageSize)}>Show {pluralize(group.length - visibleCount, 'similar finding')}</button>
        )}
      </div>
    </li>
  );
}

function FindingItem({ finding, canManage, onChange }: { finding: Finding; canManage: boolean; onChange: () => void }) {
  const [isConfirming, setConfirming] = useState(false);
  const peerName = usePeerNames();
  const suggestion = parseSuggestedReplication(finding);
  return (
    <div>
      <p>
        <strong>{verdictLabels[finding.severity]}</strong> <ServerMessage text={finding.message} /> <span className="soft small"><Time value={finding.since} /></span>
        {finding.collection && <> <a className="small" href={link(['cluster'], { q: finding.collection })}>Show shards</a></>}
      </p>
      {finding.next && <p><b>Next:</b> <ServerMessage text={finding.next} /></p>}
      {finding.action && (
        <p>
          <b>Recommended action:</b> <ServerMessage text={suggestion?.text ?? finding.action} />
          {suggestion && (canManage
            ? <> <button type="button" className="as-link" onClick={() => setConfirming(true)}>Replicate to {peerName(suggestion.to)}</button></>
            : <> (target peer: {peerName(suggestion.to)})</>)}
        </p>
      )}
      {isConfirming && suggestion && (
        <Confirm title="Replicate shard" confirmLabel="Replicate" request={suggestion.request} successMessage="Shard transfer started." onDone={onChange} onClose={() => setConfirming(false)}>
          Shard {finding.shard_id} of <b>{finding.collection}</b> is replicated from {peerName(suggestion.from)} to {peerName(suggestion.to)}. The shard keeps serving requests during the transfer.
        </Confirm>
      )}
    </div>
  );
}

interface SuggestedReplication { text: string; request: ApiRequest; from: string; to: string }

/**
 * Extracts the `replicate_shard` call from a finding's recommended action, so that the UI can offer it as a button. The finding has no structured
 * field for the peers, so this depends on the wording of `action`. If the text does not match, the UI shows it without a button.
 */
function parseSuggestedReplication({ action, collection }: Finding): SuggestedReplication | undefined {
  const match = /^(.*) with `replicate_shard`: shard_id (\d+), from_peer_id (\d+), to_peer_id (\d+)\.$/.exec(action ?? '');
  if (!match || collection === undefined) return undefined;
  const [, text = '', shard, from = '', to = ''] = match;
  const body = { replicate_shard: { shard_id: Number(shard), from_peer_id: Number(from), to_peer_id: Number(to) } };
  return { text: `${text}:`, request: { method: 'POST', path: `${path('collections', collection)}/cluster`, body }, from, to };
}
