// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { useAccess } from '../api/access';
import { send, wordsOf } from '../api/client';
import type { FleetCollection, FleetPeer, Shard } from '../api/topology';
import { usePeerNames } from '../api/peers';
import { path, type ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Field, Select } from '../ui/Field';
import { Bytes, Count } from '../ui/Quantity';
import { RequestView } from '../ui/RequestView';
import { Shape } from '../ui/StatusIcon';
import { toast } from '../ui/Toast';
import { copyState } from './replicaStates';

interface Props { collection: FleetCollection; shard: Shard; peer: number; peers: readonly FleetPeer[]; onChange: () => void; onClose: () => void }

type Deed = 'move_shard' | 'replicate_shard' | 'drop_replica';

/** A shard with its copies, and what can be done with the one that was chosen. */
export function ShardDialog({ collection, shard, peer, peers, onChange, onClose }: Props) {
  const access = useAccess();
  const [from, setFrom] = useState(String(peer));
  const free = peers.filter(({ id }) => !shard.copies.some((copy) => copy.peer === id));
  const [deed, setDeed] = useState<Deed>(free.length > 0 ? 'replicate_shard' : 'drop_replica');
  const [to, setTo] = useState(String(free.find(({ responsive }) => responsive)?.id ?? free[0]?.id ?? ''));
  const [state, setState] = useState<{ busy: boolean; problem?: string }>({ busy: false });
  const name = usePeerNames();
  const body = deed === 'drop_replica' ? { shard_id: shard.id, peer_id: Number(from) } : { shard_id: shard.id, from_peer_id: Number(from), to_peer_id: Number(to) };
  const request: ApiRequest = { method: 'POST', path: `${path('collections', collection.name)}/cluster`, body: { [deed]: body } };
  const deeds: { value: Deed; title: string }[] = [
    ...(free.length > 0 ? [{ value: 'replicate_shard' as const, title: 'Replicate shard' }, { value: 'move_shard' as const, title: 'Move shard' }] : []),
    ...(shard.copies.length > 1 ? [{ value: 'drop_replica' as const, title: 'Drop replica' }] : []),
  ];
  const run = async () => {
    setState({ busy: true });
    try {
      await send(request);
      toast(deed === 'drop_replica' ? 'Replica dropped.' : 'Shard transfer started. The Cluster page shows its progress.');
      onChange();
      onClose();
    } catch (error) {
      setState({ busy: false, problem: wordsOf(error) });
    }
  };
  return (
    <Dialog title={`Shard ${shard.id} of ${collection.name}`} onClose={onClose}>
      <table className="plain-table">
        <thead><tr><th>Peer</th><th>State</th><th className="right">Points</th><th className="right">Size</th></tr></thead>
        <tbody>
          {shard.copies.map((copy) => (
            <tr key={copy.peer}>
              <td>{name(copy.peer)}</td>
              <td title={copyState(copy.state).why}><Shape level={copyState(copy.state).level} /> {copyState(copy.state).word}</td>
              <td className="right"><Count value={copy.points} /></td>
              <td className="right"><Bytes value={copy.bytes} /></td>
            </tr>
          ))}
        </tbody>
      </table>
      {access === 'manage' && deeds.length > 0 && (
        <form className="stack" onSubmit={(event) => { event.preventDefault(); if (!state.busy) void run(); }}>
          <div className="fields">
            <Field label="Replica on peer">
              {(id) => <Select id={id} value={from} options={shard.copies.map((copy) => ({ value: String(copy.peer), title: name(copy.peer) }))} onChange={setFrom} />}
            </Field>
            <Field label="Operation">{(id) => <Select id={id} value={deed} options={deeds} onChange={setDeed} />}</Field>
            {deed !== 'drop_replica' && (
              <Field label="Target peer">
                {(id) => <Select id={id} value={to} options={free.map((one) => ({ value: String(one.id), title: `${name(one.id)}${one.responsive ? '' : ' (unresponsive)'}` }))} onChange={setTo} />}
              </Field>
            )}
          </div>
          <p className="soft">
            {deed === 'drop_replica'
              ? 'The files of this replica are deleted. The last active replica of a shard cannot be dropped.'
              : 'The existing replicas keep serving reads and writes until the new replica has caught up.'}
          </p>
          <RequestView request={request} />
          {state.problem && <p className="bad" role="alert">{state.problem}</p>}
          <footer>
            <button type="button" className="button" onClick={onClose}>Cancel</button>
            <button type="submit" className={`button main ${deed === 'drop_replica' ? 'danger' : ''}`} disabled={state.busy}>{deeds.find(({ value }) => value === deed)?.title}</button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}
