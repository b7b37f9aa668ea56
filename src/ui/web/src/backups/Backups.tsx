// SPDX-License-Identifier: Apache-2.0
import { useAccess } from '../api/access';
import { link, useParam } from '../app/route';
import { Tabs } from '../ui/Tabs';
import { ClusterBackups } from './ClusterBackups';
import { Snapshots } from './Snapshots';
import './backups.css';

export default function Backups() {
  const [collection] = useParam('collection');
  const [activeTab] = useParam('of', collection === '' ? 'cluster' : 'collection');
  const access = useAccess();
  const tab = (title: string, scope: string) => ({ title, href: link(['backups'], { of: scope }), isOpen: activeTab === scope });
  return (
    <div className="stack">
      <h1>Backups</h1>
      <Tabs label="Backups and snapshots" tabs={[tab('Backups', 'cluster'), tab('Collection snapshots', 'collection'), tab('Storage snapshots', 'server')]} />
      {activeTab === 'cluster' && <ClusterBackups canManage={access === 'manage'} />}
      {activeTab === 'collection' && <Snapshots key="collection" isPerCollection canManage={access === 'manage'} />}
      {activeTab === 'server' && <Snapshots key="server" isPerCollection={false} canManage={access === 'manage'} />}
    </div>
  );
}
