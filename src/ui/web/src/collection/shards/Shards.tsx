// SPDX-License-Identifier: Apache-2.0
import { useMemo } from 'react';
import { useFleet, type Copy, type Resharding, type Shard, type Transfer } from '../../api/topology';
import { usePeerNames } from '../../api/peers';
import { path } from '../../api/request';
import { useAnswer } from '../../api/useRequest';
import { link } from '../../app/route';
import { copyState } from '../../cluster/replicaStates';
import { many } from '../../ui/format';
import { Bytes, Count } from '../../ui/Quantity';
import { Shape } from '../../ui/StatusIcon';
import { Failed, Loading } from '../../ui/State';
import { Table, type Column } from '../../ui/Table';
import type { PartProps } from '../Collection';
import { shardsOf, type ToldCopies } from './replicas';
import './shards.css';

/** Copies by peer: a row for each shard, a column for each peer that has some. */
export default function Shards({ collection }: PartProps) {
  const { data: fleet, error, reload } = useFleet(4000);
  const nameOf = usePeerNames();
  // A key for this collection alone may not ask about the whole cluster.
  const own = useAnswer<ToldCopies>(error ? { method: 'GET', path: path('collections', collection, 'cluster') } : undefined, { every: 4000 });
  const told = useMemo(() => {
    const known = fleet?.collections.find(({ name }) => name === collection);
    if (known || !own.data) return known;
    return { shards: shardsOf(own.data), transfers: own.data.shard_transfers, reshardings: own.data.resharding_operations ?? [], replicationFactor: undefined };
  }, [fleet, own.data, collection]);
  const peers = useMemo(() => [...new Set(told?.shards.flatMap(({ copies }) => copies.map(({ peer }) => peer)))].sort((a, b) => a - b), [told]);
  const hasKeys = told?.shards.some(({ key }) => key !== undefined) ?? false;
  const silent = useMemo(() => new Set(fleet?.peers.filter(({ responsive }) => !responsive).map(({ id }) => id)), [fleet]);

  if (!told) return own.error ? <Failed error={own.error} retry={reload} /> : <Loading />;
  const isAlone = fleet ? !fleet.isCluster : peers.length < 2;
  const pointsOf = ({ copies }: Shard) => copies.find(({ state }) => state === 'Active')?.points ?? copies[0]?.points;
  const columns: Column<Shard>[] = [
    { name: 'shard', title: 'Shard', width: hasKeys ? '180px' : '72px', sortBy: ({ id }) => id, render: ({ id, key }) => <>{id}{key !== undefined && <span className="soft"> {String(key)}</span>}</> },
    { name: 'points', title: 'Points', width: '92px', align: 'right', render: (shard) => <Count value={pointsOf(shard)} /> },
    ...peers.map((peer): Column<Shard> => ({
      name: `peer ${peer}`, title: isAlone ? 'State' : <span title={silent.has(peer) ? 'This peer is unresponsive.' : `Peer ${peer}`}>{silent.has(peer) && <Shape level="bad" />} {nameOf(peer)}</span>,
      render: ({ copies }) => <CopyCell copy={copies.find((copy) => copy.peer === peer)} isSilent={silent.has(peer)} />,
    })),
  ];
  return (
    <div className="stack shards">
      <p className="soft">
        {isAlone ? `${many(told.shards.length, 'shard')} on this single-node server.` : (
          <>{many(told.shards.length, 'shard')} on {many(peers.length, 'peer')}{told.replicationFactor !== undefined && `, with replication factor ${told.replicationFactor}`}. Move or replicate shards on the <a href={link(['cluster'])}>Cluster</a> page.</>
        )}
      </p>
      <Moving transfers={told.transfers} reshardings={told.reshardings} nameOf={nameOf} />
      <div className="shard-table" style={{ minWidth: isAlone ? undefined : `${170 + peers.length * 130}px` }}>
        <Table label="Shards" columns={columns} rows={told.shards} rowKey={({ id }) => id} />
      </div>
    </div>
  );
}

function CopyCell({ copy, isSilent }: { copy: Copy | undefined; isSilent: boolean }) {
  if (!copy) return <span className="soft">–</span>;
  const shown = isSilent ? { level: 'bad' as const, word: 'Unresponsive', why: 'The peer that holds this replica is unresponsive.' } : copyState(copy.state);
  return (
    <span title={shown.why}>
      <Shape level={shown.level} /> {copy.isIndexing && shown.level === 'ok' ? 'Indexing' : shown.word}
      {copy.bytes !== undefined && <span className="soft"> <Bytes value={copy.bytes} /></span>}
    </span>
  );
}

const methods: Record<string, string> = { stream_records: 'by streaming records', snapshot: 'by snapshot transfer', wal_delta: 'by WAL delta transfer' };

function Moving({ transfers, reshardings, nameOf }: { transfers: readonly Transfer[]; reshardings: readonly Resharding[]; nameOf: (id: number) => string }) {
  if (transfers.length + reshardings.length === 0) return null;
  return (
    <ul className="plain-list" aria-label="Shard transfers and resharding">
      {transfers.map(({ shard_id: shard, to_shard_id: other, from, to, sync, method, comment }) => (
        <li key={`${shard} ${from} ${to}`}>
          <Shape level="notice" /> Shard {shard} is being {sync ? 'replicated' : 'moved'} from {nameOf(from)} to {nameOf(to)}{other !== undefined && `, into shard ${other}`} {methods[method] ?? ''}
          {comment && <span className="soft"> {comment}</span>}
        </li>
      ))}
      {reshardings.map(({ direction, shard_id: shard, stage }) => (
        <li key={`resharding ${shard}`}><Shape level="notice" /> {direction === 'up' ? `Shard ${shard} is being added` : `Shard ${shard} is being removed`}{stage && <span className="soft"> {stage}</span>}</li>
      ))}
    </ul>
  );
}
