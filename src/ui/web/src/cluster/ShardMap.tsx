// SPDX-License-Identifier: Apache-2.0
/** A grid of shard replicas with a column per peer and a row per collection. Unhealthy collections are listed first. */
import { useMemo, useState } from 'react';
import type { Topology, CollectionTopology, Shard } from '../api/topology';
import { verdictLabels, type Finding } from '../api/health';
import { path, type ApiRequest } from '../api/request';
import { collectionState, worstFindings, type CollectionState } from '../collections/state';
import { link } from '../app/route';
import { Confirm } from '../ui/Confirm';
import { Menu } from '../ui/Menu';
import { StatusIcon } from '../ui/StatusIcon';
import { replicaState } from './replicaStates';
import { PeerHeader } from './PeerHeader';
import type { Autopilot, Quotas } from './placement';
import { ShardDialog } from './ShardDialog';

interface Props {
  topology: Topology;
  findings: readonly Finding[];
  autopilot?: Autopilot;
  quotas?: Quotas;
  localPeer?: number;
  search: string;
  canManage: boolean;
  onChange: () => void;
}

const initialRowLimit = 40;

interface SelectedReplica { collection: string; shard: number; peer: number }

export function ShardMap({ topology, findings, autopilot, quotas, localPeer, search, canManage, onChange }: Props) {
  const [limit, setLimit] = useState(initialRowLimit);
  const [selected, setSelected] = useState<SelectedReplica>();
  const peers = useMemo(() => [...topology.peers].sort((a, b) => a.uri.localeCompare(b.uri, 'en', { numeric: true })), [topology.peers]);
  const findingsByShard = useMemo(() => new Map(findings.filter(({ shard_id: id }) => id !== undefined).map((finding) => [`${finding.shard_id} ${finding.collection}`, finding])), [findings]);
  const rows = useMemo(() => {
    const worst = worstFindings(findings);
    return topology.collections
      .filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()))
      .map((collection) => ({ collection, state: collectionState(collection, worst.get(collection.name)) }))
      .sort((a, b) => a.state.order - b.state.order || a.collection.name.localeCompare(b.collection.name, 'en', { numeric: true }));
  }, [topology.collections, findings, search]);
  const selectedCollection = topology.collections.find(({ name }) => name === selected?.collection);
  const selectedShard = selectedCollection?.shards.find(({ id }) => id === selected?.shard);
  return (
    <div className="map-box">
      <table className="map">
        <thead>
          <tr>
            <th className="map-name"><span className="soft small">{rows.length === topology.collections.length ? 'Shard replicas by collection and peer' : `${rows.length} of ${topology.collections.length} collections`}</span></th>
            {peers.map((peer) => (
              <th key={peer.id} scope="col">
                <PeerHeader peer={peer} placement={autopilot?.peers[peer.id]} usage={quotas?.peers?.[peer.id]} isLocal={peer.id === localPeer} canManage={canManage} onChange={onChange} />
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, limit).map(({ collection, state }) => (
            <tr key={collection.name}>
              <th scope="row" className="map-name"><CollectionHeader collection={collection} state={state} canManage={canManage} onChange={onChange} /></th>
              {peers.map((peer) => (
                <td key={peer.id} className={peer.responsive ? '' : 'unresponsive'}>
                  <span className="replicas">
                    {collection.shards.map((shard) => {
                      const replica = shard.replicas.find((candidate) => candidate.peer === peer.id);
                      if (!replica) return null;
                      const shardFinding = findingsByShard.get(`${shard.id} ${collection.name}`);
                      const isUnresponsive = !peer.responsive;
                      return (
                        <button
                          key={shard.id} type="button" className={`replica ${isUnresponsive ? 'bad' : replicaState(replica.state).level} ${shardFinding ? `has-finding ${shardFinding.severity}` : ''}`}
                          title={replicaTitle(shard, replica.state, isUnresponsive, shardFinding)} aria-label={`Shard ${replicaTitle(shard, replica.state, isUnresponsive, shardFinding)}`}
                          onClick={() => setSelected({ collection: collection.name, shard: shard.id, peer: peer.id })}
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
      {selectedCollection && selectedShard && selected && (
        <ShardDialog collection={selectedCollection} shard={selectedShard} peer={selected.peer} peers={peers} onChange={onChange} onClose={() => setSelected(undefined)} />
      )}
    </div>
  );
}

function replicaTitle(shard: Shard, state: string, isUnresponsive: boolean, shardFinding: Finding | undefined): string {
  const key = shard.key === undefined ? '' : ` (shard key ${shard.key})`;
  const status = isUnresponsive ? 'Peer unresponsive' : replicaState(state).label;
  return `${shard.id}${key}: ${status}${shardFinding && shardFinding.severity !== 'info' ? `. ${verdictLabels[shardFinding.severity]}: ${shardFinding.message}` : ''}`;
}

type ReshardingAction = 'up' | 'down' | 'abort';

function CollectionHeader({ collection, state, canManage, onChange }: { collection: CollectionTopology; state: CollectionState; canManage: boolean; onChange: () => void }) {
  const [dialog, setDialog] = useState<ReshardingAction>();
  const isResharding = collection.reshardings.length > 0;
  const clusterRequest = (body: unknown): ApiRequest => ({ method: 'POST', path: `${path('collections', collection.name)}/cluster`, body });
  const close = () => setDialog(undefined);
  const shared = { onDone: onChange, onClose: close };
  return (
    <span className="row apart tight">
      <span className="map-title" title={state.description ?? state.label}>
        <StatusIcon level={state.level} /> <a href={link(['collections', collection.name, 'shards'])}>{collection.name}</a>
        {state.order < 6 && <span className="soft small"> {state.label.toLowerCase()}</span>}
      </span>
      {canManage && (
        <Menu label={`Actions for ${collection.name}`} items={isResharding
          ? [{ title: 'Abort resharding …', run: () => setDialog('abort') }]
          : [{ title: 'Reshard up (add a shard) …', run: () => setDialog('up') }, { title: 'Reshard down (remove a shard) …', run: () => setDialog('down'), disabled: collection.shards.length < 2, disabledReason: 'The collection has only one shard.' }]}
        />
      )}
      {dialog === 'up' && (
        <Confirm title={`Add a shard to ${collection.name}`} confirmLabel="Start resharding" request={clusterRequest({ start_resharding: { direction: 'up' } })} successMessage="Resharding started." {...shared}>
          The new shard receives its share of the points from the existing shards ({collection.shards.length}) while the collection keeps serving requests.
          The migrated points are stored twice until resharding finishes.
        </Confirm>
      )}
      {dialog === 'down' && (
        <Confirm title={`Remove a shard from ${collection.name}`} confirmLabel="Start resharding" request={clusterRequest({ start_resharding: { direction: 'down' } })} successMessage="Resharding started." {...shared}>
          The points of the last shard migrate to the other shards, and that shard is then removed. The collection keeps serving requests.
        </Confirm>
      )}
      {dialog === 'abort' && (
        <Confirm title={`Abort resharding of ${collection.name}`} confirmLabel="Abort" request={clusterRequest({ abort_resharding: {} })} successMessage="Resharding aborted." {...shared}>
          The collection returns to its previous shard layout. Once reads have switched to the new layout, the server rejects the abort and resharding runs to completion.
        </Confirm>
      )}
    </span>
  );
}
