// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import type { FleetPeer } from '../api/topology';
import { usePeerNames } from '../api/peers';
import type { ApiRequest } from '../api/request';
import { Confirm } from '../ui/Confirm';
import { Check } from '../ui/Field';
import { many } from '../ui/format';
import { Menu } from '../ui/Menu';
import { Bytes } from '../ui/Quantity';
import { Shape } from '../ui/StatusIcon';
import type { PeerPlace, Usage } from './placement';

interface Props { peer: FleetPeer; place?: PeerPlace; usage?: Usage; isAsked: boolean; mayManage: boolean; onChange: () => void }

/** The head of a peer's column in the map: who it is, how it is, what it carries. */
export function PeerHead({ peer, place, usage, isAsked, mayManage, onChange }: Props) {
  const [asked, setAsked] = useState<'drain' | 'stay' | 'remove'>();
  const [isForced, setForced] = useState(false);
  const name = usePeerNames()(peer.id);
  const id = String(peer.id);
  const copies = place?.replicas ?? 0;
  const drain = (method: 'POST' | 'DELETE'): ApiRequest => ({ method, path: `/cluster/peer/${id}/drain` });
  const close = () => setAsked(undefined);
  const state = !peer.responsive ? 'unresponsive' : place?.draining ? (copies === 0 ? 'drained, safe to remove' : 'draining') : peer.role === 'Leader' ? 'leader' : peer.isVoter === false ? 'learner' : 'follower';
  return (
    <div className={`peer ${peer.responsive ? '' : 'silent'}`}>
      <div className="row apart tight">
        <span className="peer-name" title={`Peer ${id} at ${peer.uri}`}><Shape level={peer.responsive ? 'ok' : 'bad'} /> <b>{name}</b></span>
        {mayManage && (
          <Menu label={`Actions for ${name}`} items={[
            place?.draining ? { title: 'Cancel drain …', run: () => setAsked('stay') } : { title: 'Drain …', run: () => setAsked('drain') },
            { title: 'Remove from cluster …', isDanger: true, run: () => { setForced(false); setAsked('remove'); } },
          ]} />
        )}
      </div>
      <dl>
        <div><dt>State</dt><dd className={peer.responsive ? '' : 'bad'}>{state}{isAsked && <span className="soft" title="This peer serves the web UI."> · this peer</span>}</dd></div>
        <div><dt>Shards</dt><dd>{many(copies, 'replica')}{place && place.replica_bytes > 0 && <>, <Bytes value={place.replica_bytes} /></>}</dd></div>
        <div><dt>Disk</dt><dd>{place?.free_disk_bytes == null ? '–' : <><Bytes value={place.free_disk_bytes} /> free</>}</dd></div>
        <div><dt>Memory</dt><dd className={usage?.exceeded ? 'bad' : ''}>{usage?.resident_memory_percent == null ? '–' : `${usage.resident_memory_percent} % used`}</dd></div>
        {place?.zone && <div><dt>Zone</dt><dd>{place.zone}</dd></div>}
      </dl>
      {asked === 'drain' && (
        <Confirm title={`Drain ${name}`} verb="Drain" request={drain('POST')} done={`Draining ${name}.`} onDone={onChange} onClose={close}>
          The cluster moves this peer's {many(copies, 'replica')} to other peers, one at a time, and keeps serving requests. The peer receives no new
          replicas until you cancel the drain. A drained peer can be removed without data loss.
        </Confirm>
      )}
      {asked === 'stay' && (
        <Confirm title={`Cancel the drain of ${name}`} verb="Stop draining" request={drain('DELETE')} done={`${name} accepts replicas again.`} onDone={onChange} onClose={close}>
          Replicas that have already moved to other peers stay there.
        </Confirm>
      )}
      {asked === 'remove' && (
        <Confirm
          title={`Remove ${name} from the cluster`} verb="Remove peer" name={name} request={{ method: 'DELETE', path: `/cluster/peer/${id}${isForced && copies > 0 ? '?force=true' : ''}` }}
          done={`${name} was removed from the cluster.`} onDone={onChange} onClose={close}
        >
          <p>The other peers stop communicating with this peer. {copies > 0 && <>It still holds <b>{many(copies, 'replica')}</b>. Drain it first to avoid data loss.</>}</p>
          {copies > 0 && <Check checked={isForced} onChange={setForced}>Discard its replicas (<code>force</code>). Any shard without another replica is <b>lost</b>.</Check>}
        </Confirm>
      )}
    </div>
  );
}
