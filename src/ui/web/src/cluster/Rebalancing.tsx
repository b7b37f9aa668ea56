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
    <section aria-label="Transfers">
      <h2>What moves</h2>
      <ul className="moves">
        {all.slice(0, 50).map(({ collection, transfer }) => (
          <li key={`${collection} ${transfer.shard_id} ${transfer.from} ${transfer.to}`}>
            <span>Shard {transfer.shard_id} of <b>{collection}</b> {transfer.sync ? 'is copied' : 'moves'} from {name(transfer.from)} to {name(transfer.to)}</span>
            {transfer.comment && <span className="soft"> · {transfer.comment}</span>}
            {mayManage && <button type="button" className="button plain small" onClick={() => setAsked({ collection, transfer })}>Stop …</button>}
          </li>
        ))}
      </ul>
      {all.length > 50 && <p className="soft small">and {all.length - 50} more</p>}
      {asked && (
        <Confirm title="Stop this transfer" verb="Stop it" request={abort(asked)} done="The transfer is stopped." onDone={onChange} onClose={() => setAsked(undefined)}>
          The copies that serve go on. A copy that the cluster lacks is begun again by itself where the autopilot is on.
        </Confirm>
      )}
    </section>
  );
}

const verbs = { replicate_shard: 'copy', move_shard: 'move', drop_replica: 'drop' };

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
        {mayManage && report.enabled && <button type="button" className="button small" onClick={() => setAsked(true)}>{next ? 'Pause …' : 'Let it go on …'}</button>}
      </div>
      <p className="soft">
        {report.enabled
          ? `It makes lost copies anew ${duration(report.grace_sec)} after a peer fell silent, and spreads the load.`
          : 'Lost copies are not made anew on other peers by themselves: set cluster.autopilot.enabled for that.'}
      </p>
      {plansOf(report.plan).map((steps) => <Plan key={`${steps[0]?.reason} ${steps[0]?.status}`} steps={steps} isOn={report.enabled} name={name} />)}
      {report.obstacles.map((obstacle, index) => <p key={index} className="warn">Shard {obstacle.shard_id} of {obstacle.collection} cannot go: <Sentence text={obstacle.why} /></p>)}
      {isAsked && (
        <Confirm
          title={next ? 'Pause the autopilot' : 'Let the autopilot go on'} verb={next ? 'Pause it' : 'Go on'} request={{ method: 'POST', path: '/cluster/autopilot', body: { paused: next } }}
          done={next ? 'The autopilot is paused.' : 'The autopilot goes on.'} onDone={onChange} onClose={() => setAsked(false)}
        >
          {next ? 'No lost copy is replaced and nothing is spread until you let it go on. Transfers that run, and peers that are being emptied, go on.' : 'It does at once what its plan says.'}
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

const when = { running: 'Now', next: 'Next', later: 'After that', waiting: '', suggested: 'If it were on' };

/** Steps with one reason, in a line that opens. */
function Plan({ steps, isOn, name }: { steps: readonly Step[]; isOn: boolean; name: NameOf }) {
  const [first] = steps;
  if (!first) return null;
  const made = steps.filter(({ action }) => action !== 'drop_replica').length;
  const dropped = steps.length - made;
  const deeds = [made > 0 && `${many(made, 'copy', 'copies')} made or moved`, dropped > 0 && `${many(dropped, 'copy', 'copies')} dropped`].filter(Boolean);
  return (
    <details className="more plan" open={steps.length <= 3}>
      <summary>{first.status === 'waiting' ? `In ${duration(first.wait_sec)}` : isOn ? when[first.status] : when.suggested}: {deeds.join(', ')}, as <Sentence text={first.why} /></summary>
      <ul className="moves">
        {steps.slice(0, 100).map((step) => <li key={`${step.action} ${step.collection} ${step.shard_id} ${step.from_peer_id}`}>{stepWords(step, name)}</li>)}
      </ul>
    </details>
  );
}
