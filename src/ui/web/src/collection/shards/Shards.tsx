// SPDX-License-Identifier: Apache-2.0
import { useMemo } from 'react';
import { useTopology, type Replica, type Resharding, type Shard, type Transfer } from '../../api/topology';
import { usePeerNames } from '../../api/peers';
import { path } from '../../api/request';
import { useRequest } from '../../api/useRequest';
import { link } from '../../app/route';
import { replicaState } from '../../cluster/replicaStates';
import { pluralize } from '../../ui/format';
import { Bytes, Count } from '../../ui/Quantity';
import { StatusIcon } from '../../ui/StatusIcon';
import { Failed, Loading } from '../../ui/State';
import { Table, type Column } from '../../ui/Table';
import type { TabProps } from '../Collection';
import { shardsOf, type CollectionClusterInfo } from './replicas';
import './shards.css';

/** Shows the replicas of a collection, with a row per shard and a column per peer that holds any of them. */
export default function Shards({ collection }: TabProps) {
  const { data: topology, error, reload } = useTopology(4000);
  const peerName = usePeerNames();
  // A collection-scoped key cannot read cluster telemetry, so fall back to the collection's cluster info.
  const fallback = useRequest<CollectionClusterInfo>(error ? { method: 'GET', path: path('collections', collection, 'cluster') } : undefined, { refreshMs: 4000 });
  const layout = useMemo(() => {
    const fromTopology = topology?.collections.find(({ name }) => name === collection);
    if (fromTopology || !fallback.data) return fromTopology;
    return { shards: shardsOf(fallback.data), transfers: fallback.data.shard_transfers, reshardings: fallback.data.resharding_operations ?? [], replicationFactor: undefined };
  }, [topology, fallback.data, collection]);
  const peers = useMemo(() => [...new Set(layout?.shards.flatMap(({ replicas }) => replicas.map(({ peer }) => peer)))].sort((a, b) => a - b), [layout]);
  const hasKeys = layout?.shards.some(({ key }) => key !== undefined) ?? false;
  const unresponsive = useMemo(() => new Set(topology?.peers.filter(({ responsive }) => !responsive).map(({ id }) => id)), [topology]);

  if (!layout) return fallback.error ? <Failed error={fallback.error} retry={reload} /> : <Loading />;
  const isSingleNode = topology ? !topology.isCluster : peers.length < 2;
  const pointsOf = ({ replicas }: Shard) => replicas.find(({ state }) => state === 'Active')?.points ?? replicas[0]?.points;
  const columns: Column<Shard>[] = [
    { name: 'shard', title: 'Shard', width: hasKeys ? '180px' : '72px', sortBy: ({ id }) => id, render: ({ id, key }) => <>{id}{key !== undefined && <span className="soft"> {String(key)}</span>}</> },
    { name: 'points', title: 'Points', width: '92px', align: 'right', render: (shard) => <Count value={pointsOf(shard)} /> },
    ...peers.map((peer): Column<Shard> => ({
      name: `peer ${peer}`, title: isSingleNode ? 'State' : <span title={unresponsive.has(peer) ? 'This peer is unresponsive.' : `Peer ${peer}`}>{unresponsive.has(peer) && <StatusIcon level="bad" />} {peerName(peer)}</span>,
      render: ({ replicas }) => <ReplicaCell replica={replicas.find((replica) => replica.peer === peer)} isUnresponsive={unresponsive.has(peer)} />,
    })),
  ];
  return (
    <div className="stack shards">
      <p className="soft">
        {isSingleNode ? `${pluralize(layout.shards.length, 'shard')} on this single-node server.` : (
          <>{pluralize(layout.shards.length, 'shard')} on {pluralize(peers.length, 'peer')}{layout.replicationFactor !== undefined && `, with replication factor ${layout.replicationFactor}`}. Move or replicate shards on the <a href={link(['cluster'])}>Cluster</a> page.</>
        )}
      </p>
      <ActiveTransfers transfers={layout.transfers} reshardings={layout.reshardings} peerName={peerName} />
      <div className="shard-table" style={{ minWidth: isSingleNode ? undefined : `${170 + peers.length * 130}px` }}>
        <Table label="Shards" columns={columns} rows={layout.shards} rowKey={({ id }) => id} />
      </div>
    </div>
  );
}

function ReplicaCell({ replica, isUnresponsive }: { replica: Replica | undefined; isUnresponsive: boolean }) {
  if (!replica) return <span className="soft">–</span>;
  const state = isUnresponsive ? { level: 'bad' as const, label: 'Unresponsive', description: 'The peer that holds this replica is unresponsive.' } : replicaState(replica.state);
  return (
    <span title={state.description}>
      <StatusIcon level={state.level} /> {replica.isIndexing && state.level === 'ok' ? 'Indexing' : state.label}
      {replica.bytes !== undefined && <span className="soft"> <Bytes value={replica.bytes} /></span>}
    </span>
  );
}

const methodLabels: Record<string, string> = { stream_records: 'by streaming records', snapshot: 'by snapshot transfer', wal_delta: 'by WAL delta transfer' };

function ActiveTransfers({ transfers, reshardings, peerName }: { transfers: readonly Transfer[]; reshardings: readonly Resharding[]; peerName: (id: number) => string }) {
  if (transfers.length + reshardings.length === 0) return null;
  return (
    <ul className="plain-list" aria-label="Shard transfers and resharding">
      {transfers.map(({ shard_id: shard, to_shard_id: targetShard, from, to, sync, method, comment }) => (
        <li key={`${shard} ${from} ${to}`}>
          <StatusIcon level="notice" /> Shard {shard} is being {sync ? 'replicated' : 'moved'} from {peerName(from)} to {peerName(to)}{targetShard !== undefined && `, into shard ${targetShard}`} {methodLabels[method] ?? ''}
          {comment && <span className="soft"> {comment}</span>}
        </li>
      ))}
      {reshardings.map(({ direction, shard_id: shard, stage }) => (
        <li key={`resharding ${shard}`}><StatusIcon level="notice" /> {direction === 'up' ? `Shard ${shard} is being added` : `Shard ${shard} is being removed`}{stage && <span className="soft"> {stage}</span>}</li>
      ))}
    </ul>
  );
}
