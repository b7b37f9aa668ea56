// SPDX-License-Identifier: Apache-2.0
/** The running shard transfers and the autopilot's plan. */
import { useState } from 'react';
import type { Topology, Transfer } from '../api/topology';
import type { PeerNameLookup } from '../api/peers';
import { path, type ApiRequest } from '../api/request';
import { Confirm } from '../ui/Confirm';
import { duration, pluralize } from '../ui/format';
import { ServerMessage } from '../ui/ServerMessage';
import type { Autopilot as Report, Step } from './placement';

interface Props { topology: Topology; peerName: PeerNameLookup; canManage: boolean; onChange: () => void }

export function Transfers({ topology, peerName, canManage, onChange }: Props) {
  const [aborting, setAborting] = useState<{ collection: string; transfer: Transfer }>();
  const allTransfers = topology.collections.flatMap(({ name: collection, transfers }) => transfers.map((transfer) => ({ collection, transfer })));
  if (allTransfers.length === 0) return null;
  const abortRequest = ({ collection, transfer }: NonNullable<typeof aborting>): ApiRequest => ({
    method: 'POST', path: `${path('collections', collection)}/cluster`,
    body: { abort_transfer: { shard_id: transfer.shard_id, ...(transfer.to_shard_id === undefined ? {} : { to_shard_id: transfer.to_shard_id }), from_peer_id: transfer.from, to_peer_id: transfer.to } },
  });
  return (
    <section aria-label="Shard transfers">
      <h2>Shard transfers</h2>
      <ul className="transfer-list">
        {allTransfers.slice(0, 50).map(({ collection, transfer }) => (
          <li key={`${collection} ${transfer.shard_id} ${transfer.from} ${transfer.to}`}>
            <span>Shard {transfer.shard_id} of <b>{collection}</b> {transfer.sync ? 'is being replicated' : 'is being moved'} from {peerName(transfer.from)} to {peerName(transfer.to)}</span>
            {transfer.comment && <span className="soft"> · {transfer.comment}</span>}
            {canManage && <button type="button" className="button plain small" onClick={() => setAborting({ collection, transfer })}>Abort …</button>}
          </li>
        ))}
      </ul>
      {allTransfers.length > 50 && <p className="soft small">and {allTransfers.length - 50} more</p>}
      {aborting && (
        <Confirm title="Abort shard transfer" confirmLabel="Abort" request={abortRequest(aborting)} successMessage="Shard transfer aborted." onDone={onChange} onClose={() => setAborting(undefined)}>
          The active replicas keep serving requests. If the shard is under-replicated and the autopilot is on, the autopilot starts a new transfer.
        </Confirm>
      )}
    </section>
  );
}

const verbs = { replicate_shard: 'Replicate', move_shard: 'Move', drop_replica: 'Drop the replica of' };

function describeStep(step: Step, peerName: PeerNameLookup): string {
  const to = step.to_peer_id === null ? '' : ` to ${peerName(step.to_peer_id)}`;
  return `${verbs[step.action]} shard ${step.shard_id} of ${step.collection} ${step.action === 'drop_replica' ? 'on' : 'from'} ${peerName(step.from_peer_id)}${to}`;
}

export function Autopilot({ report, peerName, canManage, onChange }: { report: Report; peerName: PeerNameLookup; canManage: boolean; onChange: () => void }) {
  const [isConfirming, setConfirming] = useState(false);
  const state = !report.enabled ? 'off' : report.paused ? 'paused' : 'on';
  const willPause = !report.paused;
  return (
    <section aria-label="Autopilot">
      <div className="row apart">
        <h2>Autopilot: {state}</h2>
        {canManage && report.enabled && <button type="button" className="button small" onClick={() => setConfirming(true)}>{willPause ? 'Pause …' : 'Resume …'}</button>}
      </div>
      <p className="soft">
        {report.enabled
          ? `The autopilot replaces the replicas of a peer that has been unresponsive for ${duration(report.grace_sec)}, and rebalances shards across peers.`
          : 'Lost replicas are not replaced automatically. Set cluster.autopilot.enabled to turn the autopilot on.'}
      </p>
      {groupSteps(report.plan).map((steps) => <StepGroup key={`${steps[0]?.reason} ${steps[0]?.status}`} steps={steps} isOn={report.enabled} peerName={peerName} />)}
      {report.obstacles.map((obstacle, index) => <p key={index} className="warn">Shard {obstacle.shard_id} of {obstacle.collection} cannot be relocated: <ServerMessage text={obstacle.why} /></p>)}
      {isConfirming && (
        <Confirm
          title={willPause ? 'Pause the autopilot' : 'Resume the autopilot'} confirmLabel={willPause ? 'Pause' : 'Resume'} request={{ method: 'POST', path: '/cluster/autopilot', body: { paused: willPause } }}
          successMessage={willPause ? 'Autopilot paused.' : 'Autopilot resumed.'} onDone={onChange} onClose={() => setConfirming(false)}
        >
          {willPause ? 'The autopilot will not replace lost replicas or rebalance shards until you resume it. Running transfers and drains continue.' : 'The autopilot starts to execute its plan immediately.'}
        </Confirm>
      )}
    </section>
  );
}

function groupSteps(steps: readonly Step[]): Step[][] {
  const groups = new Map<string, Step[]>();
  for (const step of steps) {
    const key = `${step.reason} ${step.status}`;
    const group = groups.get(key);
    if (group) group.push(step);
    else groups.set(key, [step]);
  }
  return [...groups.values()];
}

const statusLabels = { running: 'Running', next: 'Next', later: 'Queued', waiting: '', suggested: 'Suggested' };

/** An expandable group of plan steps that have the same reason and status. */
function StepGroup({ steps, isOn, peerName }: { steps: readonly Step[]; isOn: boolean; peerName: PeerNameLookup }) {
  const [first] = steps;
  if (!first) return null;
  const transferred = steps.filter(({ action }) => action !== 'drop_replica').length;
  const dropped = steps.length - transferred;
  const actions = [transferred > 0 && `create or move ${pluralize(transferred, 'replica')}`, dropped > 0 && `drop ${pluralize(dropped, 'replica')}`].filter(Boolean);
  return (
    <details className="more plan" open={steps.length <= 3}>
      <summary>{first.status === 'waiting' ? `In ${duration(first.wait_sec)}` : isOn ? statusLabels[first.status] : statusLabels.suggested}: {actions.join(', ')}. Reason: <ServerMessage text={first.why} /></summary>
      <ul className="transfer-list">
        {steps.slice(0, 100).map((step) => <li key={`${step.action} ${step.collection} ${step.shard_id} ${step.from_peer_id}`}>{describeStep(step, peerName)}</li>)}
      </ul>
    </details>
  );
}
