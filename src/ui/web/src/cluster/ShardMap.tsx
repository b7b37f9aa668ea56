// SPDX-License-Identifier: Apache-2.0
/** Peers are columns, collections rows; each copy of a shard stands where it is, and trouble stands first. */
import { useMemo, useState } from 'react';
import type { Fleet, FleetCollection, Shard } from '../api/topology';
import { verdictWords, type Finding } from '../api/health';
import { path, type ApiRequest } from '../api/request';
import { stateOf, worstOf, type CollectionState } from '../collections/state';
import { link } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { Menu } from '../ui/Menu';
import { Shape } from '../ui/StatusIcon';
import { copyState } from './replicaStates';
import { PeerHead } from './PeerHeader';
import type { Autopilot, Quotas } from './placement';
import { ShardDialog } from './ShardDialog';

interface Props {
  fleet: Fleet;
  findings: readonly Finding[];
  autopilot?: Autopilot;
  quotas?: Quotas;
  askedPeer?: number;
  search: string;
  mayManage: boolean;
  onChange: () => void;
}

const rowsAtOnce = 40;

interface Chosen { collection: string; shard: number; peer: number }

export function ShardMap({ fleet, findings, autopilot, quotas, askedPeer, search, mayManage, onChange }: Props) {
  const [limit, setLimit] = useState(rowsAtOnce);
  const [chosen, setChosen] = useState<Chosen>();
  const peers = useMemo(() => [...fleet.peers].sort((a, b) => a.uri.localeCompare(b.uri, 'en', { numeric: true })), [fleet.peers]);
  const marks = useMemo(() => new Map(findings.filter(({ shard_id: id }) => id !== undefined).map((finding) => [`${finding.shard_id} ${finding.collection}`, finding])), [findings]);
  const rows = useMemo(() => {
    const worst = worstOf(findings);
    return fleet.collections
      .filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()))
      .map((collection) => ({ collection, state: stateOf(collection, worst.get(collection.name)) }))
      .sort((a, b) => a.state.order - b.state.order || a.collection.name.localeCompare(b.collection.name, 'en', { numeric: true }));
  }, [fleet.collections, findings, search]);
  const opened = fleet.collections.find(({ name }) => name === chosen?.collection);
  const openedShard = opened?.shards.find(({ id }) => id === chosen?.shard);
  return (
    <div className="map-box">
      <table className="map">
        <thead>
          <tr>
            <th className="map-name"><span className="soft small">{rows.length === fleet.collections.length ? 'Shard replicas by collection and peer' : `${rows.length} of ${fleet.collections.length} collections`}</span></th>
            {peers.map((peer) => (
              <th key={peer.id} scope="col">
                <PeerHead peer={peer} place={autopilot?.peers[peer.id]} usage={quotas?.peers?.[peer.id]} isAsked={peer.id === askedPeer} mayManage={mayManage} onChange={onChange} />
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map(({ collection, state }) => (
            <tr key={collection.name}>
              <th scope="row" className="map-name"><CollectionHead collection={collection} state={state} mayManage={mayManage} onChange={onChange} /></th>
              {peers.map((peer) => (
                <td key={peer.id} className={peer.responsive ? '' : 'silent'}>
                  <span className="copies">
                    {collection.shards.map((shard) => {
                      const copy = shard.copies.find((one) => one.peer === peer.id);
                      if (!copy) return null;
                      const mark = marks.get(`${shard.id} ${collection.name}`);
                      const isGone = !peer.responsive;
                      return (
                        <button
                          key={shard.id} type="button" className={`copy ${isGone ? 'bad' : copyState(copy.state).level} ${mark ? `mark ${mark.severity}` : ''}`}
                          title={titleOf(shard, copy.state, isGone, mark)} aria-label={`Shard ${titleOf(shard, copy.state, isGone, mark)}`}
                          onClick={() => setChosen({ collection: collection.name, shard: shard.id, peer: peer.id })}
                        >
                          {shard.id}
                        </button>
                      );
                    })}
                  </span>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > limit && <button type="button" className="button more-rows" onClick={() => setLimit(limit * 4)}>Show more collections ({rows.length - limit})</button>}
      {opened && openedShard && chosen && (
        <ShardDialog collection={opened} shard={openedShard} peer={chosen.peer} peers={peers} onChange={onChange} onClose={() => setChosen(undefined)} />
      )}
    </div>
  );
}

function titleOf(shard: Shard, state: string, isGone: boolean, mark: Finding | undefined): string {
  const key = shard.key === undefined ? '' : ` (shard key ${shard.key})`;
  const now = isGone ? 'Peer unresponsive' : copyState(state).word;
  return `${shard.id}${key}: ${now}${mark && mark.severity !== 'info' ? `. ${verdictWords[mark.severity]}: ${mark.message}` : ''}`;
}

type Deed = 'up' | 'down' | 'abort';

function CollectionHead({ collection, state, mayManage, onChange }: { collection: FleetCollection; state: CollectionState; mayManage: boolean; onChange: () => void }) {
  const [asked, setAsked] = useState<Deed>();
  const isResharding = collection.reshardings.length > 0;
  const change = (body: unknown): ApiRequest => ({ method: 'POST', path: `${path('collections', collection.name)}/cluster`, body });
  const close = () => setAsked(undefined);
  const shared = { onDone: onChange, onClose: close };
  return (
    <span className="row apart tight">
      <span className="map-title" title={state.why ?? state.word}>
        <Shape level={state.level} /> <a href={link(['collections', collection.name, 'shards'])}>{collection.name}</a>
        {state.order < 6 && <span className="soft small"> {state.word.toLowerCase()}</span>}
      </span>
      {mayManage && (
        <Menu label={`Actions for ${collection.name}`} items={isResharding
          ? [{ title: 'Abort resharding …', run: () => setAsked('abort') }]
          : [{ title: 'Reshard up (add a shard) …', run: () => setAsked('up') }, { title: 'Reshard down (remove a shard) …', run: () => setAsked('down'), disabled: collection.shards.length < 2, why: 'The collection has only one shard.' }]}
        />
      )}
      {asked === 'up' && (
        <Confirm title={`Add a shard to ${collection.name}`} verb="Start resharding" request={change({ start_resharding: { direction: 'up' } })} done="Resharding started." {...shared}>
          The new shard receives its share of the points from the existing shards ({collection.shards.length}) while the collection keeps serving requests.
          The migrated points are stored twice until resharding finishes.
        </Confirm>
      )}
      {asked === 'down' && (
        <Confirm title={`Remove a shard from ${collection.name}`} verb="Start resharding" request={change({ start_resharding: { direction: 'down' } })} done="Resharding started." {...shared}>
          The points of the last shard migrate to the other shards, and that shard is then removed. The collection keeps serving requests.
        </Confirm>
      )}
      {asked === 'abort' && (
        <Confirm title={`Abort resharding of ${collection.name}`} verb="Abort" request={change({ abort_resharding: {} })} done="Resharding aborted." {...shared}>
          The collection returns to its previous shard layout. Once reads have switched to the new layout, the server rejects the abort and resharding runs to completion.
        </Confirm>
      )}
    </span>
  );
}
