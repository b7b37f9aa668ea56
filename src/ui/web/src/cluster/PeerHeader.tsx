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
  const state = !peer.responsive ? 'does not answer' : place?.draining ? (copies === 0 ? 'is empty, may go' : 'is being emptied') : peer.role === 'Leader' ? 'leads' : peer.isVoter === false ? 'learns' : 'follows';
  return (
    <div className={`peer ${peer.responsive ? '' : 'silent'}`}>
      <div className="row apart tight">
        <span className="peer-name" title={`Peer ${id} at ${peer.uri}`}><Shape level={peer.responsive ? 'ok' : 'bad'} /> <b>{name}</b></span>
        {mayManage && (
          <Menu label={`Actions for ${name}`} items={[
            place?.draining ? { title: 'Let it take copies again …', run: () => setAsked('stay') } : { title: 'Empty it …', run: () => setAsked('drain') },
            { title: 'Remove it from the cluster …', isDanger: true, run: () => { setForced(false); setAsked('remove'); } },
          ]} />
        )}
      </div>
      <dl>
        <div><dt>State</dt><dd className={peer.responsive ? '' : 'bad'}>{state}{isAsked && <span className="soft" title="It sent this page"> · here</span>}</dd></div>
        <div><dt>Carries</dt><dd>{many(copies, 'copy', 'copies')}{place && place.replica_bytes > 0 && <>, <Bytes value={place.replica_bytes} /></>}</dd></div>
        <div><dt>Disk</dt><dd>{place?.free_disk_bytes == null ? '–' : <><Bytes value={place.free_disk_bytes} /> free</>}</dd></div>
        <div><dt>Memory</dt><dd className={usage?.exceeded ? 'bad' : ''}>{usage?.resident_memory_percent == null ? '–' : `${usage.resident_memory_percent} % used`}</dd></div>
        {place?.zone && <div><dt>Zone</dt><dd>{place.zone}</dd></div>}
      </dl>
      {asked === 'drain' && (
        <Confirm title={`Empty ${name}`} verb="Empty it" request={drain('POST')} done={`${name} is being emptied.`} onDone={onChange} onClose={close}>
          Its {many(copies, 'copy', 'copies')} move to other peers, one after the other, while all requests go on. It gets no new ones until you say so.
          When it is empty it can be removed without a loss.
        </Confirm>
      )}
      {asked === 'stay' && (
        <Confirm title={`Let ${name} take copies again`} verb="Let it" request={drain('DELETE')} done={`${name} takes copies again.`} onDone={onChange} onClose={close}>
          What has moved away stays where it is.
        </Confirm>
      )}
      {asked === 'remove' && (
        <Confirm
          title={`Remove ${name} from the cluster`} verb="Remove it" name={name} request={{ method: 'DELETE', path: `/cluster/peer/${id}${isForced && copies > 0 ? '?force=true' : ''}` }}
          done={`${name} is no member any more.`} onDone={onChange} onClose={close}
        >
          <p>The others do not talk to it any more. {copies > 0 && <>It still has <b>{many(copies, 'copy', 'copies')}</b> of shards: empty it first, so that nothing is lost.</>}</p>
          {copies > 0 && <Check checked={isForced} onChange={setForced}>Give up its copies. A shard that has no other copy is <b>lost</b>.</Check>}
        </Confirm>
      )}
    </div>
  );
}
