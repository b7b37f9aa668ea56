// SPDX-License-Identifier: Apache-2.0
import { usePeerNames } from '../api/peers';
import { Advice } from '../collection/Advice';
import { stageTitle, describeStrategy, describeWork, type Explanation, type ShardReport } from '../collection/explain';
import type { PayloadField } from '../collection/fields';
import { Duration } from '../ui/Quantity';
import { ServerMessage } from '../ui/ServerMessage';

interface Props { collection: string; explain: Explanation; seconds: number; fields: readonly PayloadField[]; onDone: () => void }

const maxShards = 8;

/** Shows the query plan: the stages of the explain report in execution order, with the work of each shard. */
export function ExplainView({ collection, explain, seconds, fields, onDone }: Props) {
  const hasPeers = explain.stages.some(({ shards }) => shards.some(({ peer_id: peer }) => peer !== undefined));
  const slowest = Math.max(...explain.stages.map(({ time }) => time), 1e-9);
  return (
    <section className="explain" aria-label="Query plan">
      <h2>Query plan <span className="soft small">executed in <Duration value={seconds} /></span></h2>
      <Advice collection={collection} explain={explain} fields={fields} onDone={onDone} />
      <ol>
        {explain.stages.slice(0, 30).map((stage, index) => (
          <li key={index}>
            <div className="stage">
              <b>{stageTitle(stage)}</b>
              <i style={{ width: `${Math.max(1, (stage.time / slowest) * 100)}%` }} />
              <Duration value={stage.time} />
            </div>
            {hasPeers ? <ShardsWithPeers shards={stage.shards} /> : stage.shards.slice(0, maxShards).map((shard) => <Shard key={shard.shard_id} shard={shard} name={stage.shards.length > 1 ? `Shard ${shard.shard_id}` : ''} />)}
            {stage.shards.length > maxShards && <p className="soft small">and {stage.shards.length - maxShards} more shards</p>}
          </li>
        ))}
      </ol>
    </section>
  );
}

function ShardsWithPeers({ shards }: { shards: readonly ShardReport[] }) {
  const peerName = usePeerNames();
  return shards.slice(0, maxShards).map((shard) => (
    <Shard key={`${shard.shard_id} ${shard.peer_id}`} shard={shard} name={`Shard ${shard.shard_id}${shard.peer_id === undefined ? '' : ` on ${peerName(shard.peer_id)}`}`} />
  ));
}

function Shard({ shard, name }: { shard: ShardReport; name: string }) {
  const strategy = describeStrategy(shard);
  return (
    <p className="shard">
      {name === '' ? `${strategy.charAt(0).toUpperCase()}${strategy.slice(1)}` : `${name} ${strategy}`}
      {name !== '' && shard.time !== undefined && <> in <Duration value={shard.time} /></>}.
      {describeWork(shard).map((sentence) => <span key={sentence} className="soft"> <ServerMessage text={sentence} />.</span>)}
    </p>
  );
}
