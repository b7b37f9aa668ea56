// SPDX-License-Identifier: Apache-2.0
import { useAccess } from '../api/access';
import { useFleet } from '../api/topology';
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
  const fleet = useFleet(5000);
  const isCluster = fleet.data?.isCluster ?? false;
  const autopilot = useAutopilot(isCluster);
  const quotas = useQuotas();
  const mayManage = useAccess() === 'manage';
  const name = usePeerNames();
  const [search, setSearch] = useParam('q');
  const onChange = () => {
    fleet.reload();
    autopilot.reload();
    quotas.reload();
    health.reload();
  };
  if (fleet.loading) return <Loading rows={10} />;
  if (!fleet.data) return <Failed error={fleet.error} retry={fleet.reload} />;
  const findings = health.data?.findings ?? [];
  return (
    <div className="cluster">
      <div className="row apart">
        <h1>Cluster</h1>
        {isCluster && fleet.data.collections.length > 0 && (
          <input type="search" className="input search-box" placeholder="Search  /" aria-label="Search collections" value={search} onChange={(event) => setSearch(event.target.value)} />
        )}
      </div>
      <Findings findings={findings} mayManage={mayManage} onChange={onChange} />
      {isCluster ? (
        <ShardMap
          fleet={fleet.data} findings={findings} autopilot={autopilot.data} quotas={quotas.data} askedPeer={health.data?.peer_id}
          search={search} mayManage={mayManage} onChange={onChange}
        />
      ) : (
        <Alone />
      )}
      {isCluster && <Transfers fleet={fleet.data} name={name} mayManage={mayManage} onChange={onChange} />}
      <div className="cluster-rules">
        {autopilot.data && <Autopilot report={autopilot.data} name={name} mayManage={mayManage} onChange={onChange} />}
        {quotas.data && <QuotaSection quotas={quotas.data} mayManage={mayManage} onChange={onChange} />}
      </div>
    </div>
  );
}

function Alone() {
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
