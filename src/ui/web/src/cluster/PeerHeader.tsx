// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import type { Peer } from '../api/topology';
import { usePeerNames } from '../api/peers';
import type { ApiRequest } from '../api/request';
import { Confirm } from '../ui/Confirm';
import { Checkbox } from '../ui/Field';
import { pluralize } from '../ui/format';
import { Menu } from '../ui/Menu';
import { Bytes } from '../ui/Quantity';
import { StatusIcon } from '../ui/StatusIcon';
import type { PeerPlacement, Usage } from './placement';

interface Props { peer: Peer; placement?: PeerPlacement; usage?: Usage; isLocal: boolean; canManage: boolean; onChange: () => void }

/** The header of a peer's column in the shard map. It shows the peer's name, state, replicas and resource usage. */
export function PeerHeader({ peer, placement, usage, isLocal, canManage, onChange }: Props) {
  const [dialog, setDialog] = useState<'drain' | 'cancelDrain' | 'remove'>();
  const [isForced, setForced] = useState(false);
  const name = usePeerNames()(peer.id);
  const id = String(peer.id);
  const replicaCount = placement?.replicas ?? 0;
  const drainRequest = (method: 'POST' | 'DELETE'): ApiRequest => ({ method, path: `/cluster/peer/${id}/drain` });
  const close = () => setDialog(undefined);
  const state = !peer.responsive ? 'unresponsive' : placement?.draining ? (replicaCount === 0 ? 'drained, safe to remove' : 'draining') : peer.role === 'Leader' ? 'leader' : peer.isVoter === false ? 'learner' : 'follower';
  return (
    <div className={`peer ${peer.responsive ? '' : 'unresponsive'}`}>
      <div className="row apart tight">
        <span className="peer-name" title={`Peer ${id} at ${peer.uri}`}><StatusIcon level={peer.responsive ? 'ok' : 'bad'} /> <b>{name}</b></span>
        {canManage && (
          <Menu label={`Actions for ${name}`} items={[
            placement?.draining ? { title: 'Cancel drain …', run: () => setDialog('cancelDrain') } : { title: 'Drain …', run: () => setDialog('drain') },
            { title: 'Remove from cluster …', isDanger: true, run: () => { setForced(false); setDialog('remove'); } },
          ]} />
        )}
      </div>
      <dl>
        <div><dt>State</dt><dd className={peer.responsive ? '' : 'bad'}>{state}{isLocal && <span className="soft" title="This peer serves the web UI."> · this peer</span>}</dd></div>
        <div><dt>Shards</dt><dd>{pluralize(replicaCount, 'replica')}{placement && placement.replica_bytes > 0 && <>, <Bytes value={placement.replica_bytes} /></>}</dd></div>
        <div><dt>Disk</dt><dd>{placement?.free_disk_bytes == null ? '–' : <><Bytes value={placement.free_disk_bytes} /> free</>}</dd></div>
        <div><dt>Memory</dt><dd className={usage?.exceeded ? 'bad' : ''}>{usage?.resident_memory_percent == null ? '–' : `${usage.resident_memory_percent} % used`}</dd></div>
        {placement?.zone && <div><dt>Zone</dt><dd>{placement.zone}</dd></div>}
      </dl>
      {dialog === 'drain' && (
        <Confirm title={`Drain ${name}`} confirmLabel="Drain" request={drainRequest('POST')} successMessage={`Draining ${name}.`} onDone={onChange} onClose={close}>
          The cluster moves this peer's {pluralize(replicaCount, 'replica')} to other peers, one at a time, and keeps serving requests. The peer receives no new
          replicas until you cancel the drain. A drained peer can be removed without data loss.
        </Confirm>
      )}
      {dialog === 'cancelDrain' && (
        <Confirm title={`Cancel the drain of ${name}`} confirmLabel="Stop draining" request={drainRequest('DELETE')} successMessage={`${name} accepts replicas again.`} onDone={onChange} onClose={close}>
          Replicas that have already moved to other peers stay there.
        </Confirm>
      )}
      {dialog === 'remove' && (
        <Confirm
          title={`Remove ${name} from the cluster`} confirmLabel="Remove peer" name={name} request={{ method: 'DELETE', path: `/cluster/peer/${id}${isForced && replicaCount > 0 ? '?force=true' : ''}` }}
          successMessage={`${name} was removed from the cluster.`} onDone={onChange} onClose={close}
        >
          <p>The other peers stop communicating with this peer. {replicaCount > 0 && <>It still holds <b>{pluralize(replicaCount, 'replica')}</b>. Drain it first to avoid data loss.</>}</p>
          {replicaCount > 0 && <Checkbox checked={isForced} onChange={setForced}>Discard its replicas (<code>force</code>). Any shard without another replica is <b>lost</b>.</Checkbox>}
        </Confirm>
      )}
    </div>
  );
}
