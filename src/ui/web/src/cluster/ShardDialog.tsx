// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { useAccess } from '../api/access';
import { send, messageOf } from '../api/client';
import type { CollectionTopology, Peer, Shard } from '../api/topology';
import { usePeerNames } from '../api/peers';
import { path, type ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Field, Select } from '../ui/Field';
import { Bytes, Count } from '../ui/Quantity';
import { RequestView } from '../ui/RequestView';
import { StatusIcon } from '../ui/StatusIcon';
import { toast } from '../ui/Toast';
import { replicaState } from './replicaStates';

interface Props { collection: CollectionTopology; shard: Shard; peer: number; peers: readonly Peer[]; onChange: () => void; onClose: () => void }

type Operation = 'move_shard' | 'replicate_shard' | 'drop_replica';

/** Lists the replicas of a shard, and lets the user replicate, move or drop the selected one. */
export function ShardDialog({ collection, shard, peer, peers, onChange, onClose }: Props) {
  const access = useAccess();
  const [from, setFrom] = useState(String(peer));
  const candidates = peers.filter(({ id }) => !shard.replicas.some((replica) => replica.peer === id));
  const [operation, setOperation] = useState<Operation>(candidates.length > 0 ? 'replicate_shard' : 'drop_replica');
  const [to, setTo] = useState(String(candidates.find(({ responsive }) => responsive)?.id ?? candidates[0]?.id ?? ''));
  const [state, setState] = useState<{ busy: boolean; errorMessage?: string }>({ busy: false });
  const peerName = usePeerNames();
  const body = operation === 'drop_replica' ? { shard_id: shard.id, peer_id: Number(from) } : { shard_id: shard.id, from_peer_id: Number(from), to_peer_id: Number(to) };
  const request: ApiRequest = { method: 'POST', path: `${path('collections', collection.name)}/cluster`, body: { [operation]: body } };
  const operations: { value: Operation; title: string }[] = [
    ...(candidates.length > 0 ? [{ value: 'replicate_shard' as const, title: 'Replicate shard' }, { value: 'move_shard' as const, title: 'Move shard' }] : []),
    ...(shard.replicas.length > 1 ? [{ value: 'drop_replica' as const, title: 'Drop replica' }] : []),
  ];
  const run = async () => {
    setState({ busy: true });
    try {
      await send(request);
      toast(operation === 'drop_replica' ? 'Replica dropped.' : 'Shard transfer started. The Cluster page shows its progress.');
      onChange();
      onClose();
    } catch (error) {
      setState({ busy: false, errorMessage: messageOf(error) });
    }
  };
  return (
    <Dialog title={`Shard ${shard.id} of ${collection.name}`} onClose={onClose}>
      <table className="plain-table">
        <thead><tr><th>Peer</th><th>State</th><th className="right">Points</th><th className="right">Size</th></tr></thead>
        <tbody>
          {shard.replicas.map((replica) => (
            <tr key={replica.peer}>
              <td>{peerName(replica.peer)}</td>
              <td title={replicaState(replica.state).description}><StatusIcon level={replicaState(replica.state).level} /> {replicaState(replica.state).label}</td>
              <td className="right"><Count value={replica.points} /></td>
              <td className="right"><Bytes value={replica.bytes} /></td>
            </tr>
          ))}
        </tbody>
      </table>
      {access === 'manage' && operations.length > 0 && (
        <form className="stack" onSubmit={(event) => { event.preventDefault(); if (!state.busy) void run(); }}>
          <div className="fields">
            <Field label="Replica on peer">
              {(id) => <Select id={id} value={from} options={shard.replicas.map((replica) => ({ value: String(replica.peer), title: peerName(replica.peer) }))} onChange={setFrom} />}
            </Field>
            <Field label="Operation">{(id) => <Select id={id} value={operation} options={operations} onChange={setOperation} />}</Field>
            {operation !== 'drop_replica' && (
              <Field label="Target peer">
                {(id) => <Select id={id} value={to} options={candidates.map((candidate) => ({ value: String(candidate.id), title: `${peerName(candidate.id)}${candidate.responsive ? '' : ' (unresponsive)'}` }))} onChange={setTo} />}
              </Field>
            )}
          </div>
          <p className="soft">
            {operation === 'drop_replica'
              ? 'The files of this replica are deleted. The last active replica of a shard cannot be dropped.'
              : 'The existing replicas keep serving reads and writes until the new replica has caught up.'}
          </p>
          <RequestView request={request} />
          {state.errorMessage && <p className="bad" role="alert">{state.errorMessage}</p>}
          <footer>
            <button type="button" className="button" onClick={onClose}>Cancel</button>
            <button type="submit" className={`button main ${operation === 'drop_replica' ? 'danger' : ''}`} disabled={state.busy}>{operations.find(({ value }) => value === operation)?.title}</button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}
