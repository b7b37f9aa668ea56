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
    ...(free.length > 0 ? [{ value: 'replicate_shard' as const, title: 'Make another copy of it' }, { value: 'move_shard' as const, title: 'Move it' }] : []),
    ...(shard.copies.length > 1 ? [{ value: 'drop_replica' as const, title: 'Drop it' }] : []),
  ];
  const run = async () => {
    setState({ busy: true });
    try {
      await send(request);
      toast(deed === 'drop_replica' ? 'The copy is dropped.' : 'It has begun; the map shows how far it is.');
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
            <Field label="The copy on">
              {(id) => <Select id={id} value={from} options={shard.copies.map((copy) => ({ value: String(copy.peer), title: name(copy.peer) }))} onChange={setFrom} />}
            </Field>
            <Field label="What to do">{(id) => <Select id={id} value={deed} options={deeds} onChange={setDeed} />}</Field>
            {deed !== 'drop_replica' && (
              <Field label="To">
                {(id) => <Select id={id} value={to} options={free.map((one) => ({ value: String(one.id), title: `${name(one.id)}${one.responsive ? '' : ' (silent)'}` }))} onChange={setTo} />}
              </Field>
            )}
          </div>
          <p className="soft">
            {deed === 'drop_replica'
              ? 'Its files are removed there. The last active copy is never dropped.'
              : 'Reads and writes go on at the old copies until the new one has everything.'}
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
