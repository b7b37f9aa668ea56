// SPDX-License-Identifier: Apache-2.0
/** What moves now, and what the cluster is about to do by itself. */
import { useState } from 'react';
import type { Fleet, Transfer } from '../api/topology';
import type { NameOf } from '../api/peers';
import { path, type ApiRequest } from '../api/request';
import { Confirm } from '../ui/Confirm';
import { duration, many } from '../ui/format';
import { Sentence } from '../ui/ServerMessage';
import type { Autopilot as Report, Step } from './placement';

interface Props { fleet: Fleet; name: NameOf; mayManage: boolean; onChange: () => void }

export function Transfers({ fleet, name, mayManage, onChange }: Props) {
  const [asked, setAsked] = useState<{ collection: string; transfer: Transfer }>();
  const all = fleet.collections.flatMap(({ name: collection, transfers }) => transfers.map((transfer) => ({ collection, transfer })));
  if (all.length === 0) return null;
  const abort = ({ collection, transfer }: NonNullable<typeof asked>): ApiRequest => ({
    method: 'POST', path: `${path('collections', collection)}/cluster`,
    body: { abort_transfer: { shard_id: transfer.shard_id, ...(transfer.to_shard_id === undefined ? {} : { to_shard_id: transfer.to_shard_id }), from_peer_id: transfer.from, to_peer_id: transfer.to } },
  });
  return (
    <section aria-label="Shard transfers">
      <h2>Shard transfers</h2>
      <ul className="moves">
        {all.slice(0, 50).map(({ collection, transfer }) => (
          <li key={`${collection} ${transfer.shard_id} ${transfer.from} ${transfer.to}`}>
            <span>Shard {transfer.shard_id} of <b>{collection}</b> {transfer.sync ? 'is being replicated' : 'is being moved'} from {name(transfer.from)} to {name(transfer.to)}</span>
            {transfer.comment && <span className="soft"> · {transfer.comment}</span>}
            {mayManage && <button type="button" className="button plain small" onClick={() => setAsked({ collection, transfer })}>Abort …</button>}
          </li>
        ))}
      </ul>
      {all.length > 50 && <p className="soft small">and {all.length - 50} more</p>}
      {asked && (
        <Confirm title="Abort shard transfer" verb="Abort" request={abort(asked)} done="Shard transfer aborted." onDone={onChange} onClose={() => setAsked(undefined)}>
          The active replicas keep serving requests. If the shard is under-replicated and the autopilot is on, the autopilot starts a new transfer.
        </Confirm>
      )}
    </section>
  );
}

const verbs = { replicate_shard: 'Replicate', move_shard: 'Move', drop_replica: 'Drop the replica of' };

function stepWords(step: Step, name: NameOf): string {
  const to = step.to_peer_id === null ? '' : ` to ${name(step.to_peer_id)}`;
  return `${verbs[step.action]} shard ${step.shard_id} of ${step.collection} ${step.action === 'drop_replica' ? 'on' : 'from'} ${name(step.from_peer_id)}${to}`;
}

export function Autopilot({ report, name, mayManage, onChange }: { report: Report; name: NameOf; mayManage: boolean; onChange: () => void }) {
  const [isAsked, setAsked] = useState(false);
  const state = !report.enabled ? 'off' : report.paused ? 'paused' : 'on';
  const next = !report.paused;
  return (
    <section aria-label="Autopilot">
      <div className="row apart">
        <h2>Autopilot: {state}</h2>
        {mayManage && report.enabled && <button type="button" className="button small" onClick={() => setAsked(true)}>{next ? 'Pause …' : 'Resume …'}</button>}
      </div>
      <p className="soft">
        {report.enabled
          ? `The autopilot replaces the replicas of a peer that has been unresponsive for ${duration(report.grace_sec)}, and rebalances shards across peers.`
          : 'Lost replicas are not replaced automatically. Set cluster.autopilot.enabled to turn the autopilot on.'}
      </p>
      {plansOf(report.plan).map((steps) => <Plan key={`${steps[0]?.reason} ${steps[0]?.status}`} steps={steps} isOn={report.enabled} name={name} />)}
      {report.obstacles.map((obstacle, index) => <p key={index} className="warn">Shard {obstacle.shard_id} of {obstacle.collection} cannot be relocated: <Sentence text={obstacle.why} /></p>)}
      {isAsked && (
        <Confirm
          title={next ? 'Pause the autopilot' : 'Resume the autopilot'} verb={next ? 'Pause' : 'Resume'} request={{ method: 'POST', path: '/cluster/autopilot', body: { paused: next } }}
          done={next ? 'Autopilot paused.' : 'Autopilot resumed.'} onDone={onChange} onClose={() => setAsked(false)}
        >
          {next ? 'The autopilot will not replace lost replicas or rebalance shards until you resume it. Running transfers and drains continue.' : 'The autopilot starts to execute its plan immediately.'}
        </Confirm>
      )}
    </section>
  );
}

function plansOf(steps: readonly Step[]): Step[][] {
  const plans = new Map<string, Step[]>();
  for (const step of steps) {
    const key = `${step.reason} ${step.status}`;
    const plan = plans.get(key);
    if (plan) plan.push(step);
    else plans.set(key, [step]);
  }
  return [...plans.values()];
}

const when = { running: 'Running', next: 'Next', later: 'Queued', waiting: '', suggested: 'Suggested' };

/** Steps with one reason, in a line that opens. */
function Plan({ steps, isOn, name }: { steps: readonly Step[]; isOn: boolean; name: NameOf }) {
  const [first] = steps;
  if (!first) return null;
  const made = steps.filter(({ action }) => action !== 'drop_replica').length;
  const dropped = steps.length - made;
  const deeds = [made > 0 && `create or move ${many(made, 'replica')}`, dropped > 0 && `drop ${many(dropped, 'replica')}`].filter(Boolean);
  return (
    <details className="more plan" open={steps.length <= 3}>
      <summary>{first.status === 'waiting' ? `In ${duration(first.wait_sec)}` : isOn ? when[first.status] : when.suggested}: {deeds.join(', ')}. Reason: <Sentence text={first.why} /></summary>
      <ul className="moves">
        {steps.slice(0, 100).map((step) => <li key={`${step.action} ${step.collection} ${step.shard_id} ${step.from_peer_id}`}>{stepWords(step, name)}</li>)}
      </ul>
    </details>
  );
}
