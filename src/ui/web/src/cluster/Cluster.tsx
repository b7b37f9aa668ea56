// SPDX-License-Identifier: Apache-2.0
import { useAccess } from '../api/access';
import { useTopology } from '../api/topology';
import { useHealth } from '../api/health';
import { usePeerNames } from '../api/peers';
import { useParam } from '../app/route';
import { Failed, Loading } from '../ui/State';
import { Findings } from './Findings';
import { Autopilot, Transfers } from './Rebalancing';
import { useAutopilot, useQuotas } from './placement';
import { QuotaSection } from './QuotaSection';
import { ShardMap } from './ShardMap';
import './cluster.css';

export default function Cluster() {
  const health = useHealth();
  const topology = useTopology(5000);
  const isCluster = topology.data?.isCluster ?? false;
  const autopilot = useAutopilot(isCluster);
  const quotas = useQuotas();
  const canManage = useAccess() === 'manage';
  const peerName = usePeerNames();
  const [search, setSearch] = useParam('q');
  const onChange = () => {
    topology.reload();
    autopilot.reload();
    quotas.reload();
    health.reload();
  };
  if (topology.loading) return <Loading rows={10} />;
  if (!topology.data) return <Failed error={topology.error} retry={topology.reload} />;
  const findings = health.data?.findings ?? [];
  return (
    <div className="cluster">
      <div className="row apart">
        <h1>Cluster</h1>
        {isCluster && topology.data.collections.length > 0 && (
          <input type="search" className="input search-box" placeholder="Search  /" aria-label="Search collections" value={search} onChange={(event) => setSearch(event.target.value)} />
        )}
      </div>
      <Findings findings={findings} canManage={canManage} onChange={onChange} />
      {isCluster ? (
        <ShardMap
          topology={topology.data} findings={findings} autopilot={autopilot.data} quotas={quotas.data} localPeer={health.data?.peer_id}
          search={search} canManage={canManage} onChange={onChange}
        />
      ) : (
        <SingleNodeNotice />
      )}
      {isCluster && <Transfers topology={topology.data} peerName={peerName} canManage={canManage} onChange={onChange} />}
      <div className="cluster-rules">
        {autopilot.data && <Autopilot report={autopilot.data} peerName={peerName} canManage={canManage} onChange={onChange} />}
        {quotas.data && <QuotaSection quotas={quotas.data} canManage={canManage} onChange={onChange} />}
      </div>
    </div>
  );
}

function SingleNodeNotice() {
  return (
    <div className="state">
      <h2>This server runs as a single node</h2>
      <p>
        In a cluster of two or more peers, each shard can have replicas for failover. To create a cluster, restart this server in cluster mode with
        the URI at which other peers can reach it. Its collections are kept. Then bootstrap the other peers from that URI.
      </p>
      <pre className="sample">{`QDRANT__CLUSTER__ENABLED=true qdrantd --uri http://THIS_HOST:6335
QDRANT__CLUSTER__ENABLED=true qdrantd --bootstrap http://THIS_HOST:6335`}</pre>
    </div>
  );
}
