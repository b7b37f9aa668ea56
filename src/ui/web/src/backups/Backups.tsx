// SPDX-License-Identifier: Apache-2.0
import { useAccess } from '../api/access';
import { link, useParam } from '../app/route';
import { Tabs } from '../ui/Tabs';
import { ClusterBackups } from './ClusterBackups';
import { Snapshots } from './Snapshots';
import './backups.css';

export default function Backups() {
  const [collection] = useParam('collection');
  const [chosen] = useParam('of', collection === '' ? 'cluster' : 'collection');
  const access = useAccess();
  const tab = (title: string, of: string) => ({ title, href: link(['backups'], { of }), isOpen: chosen === of });
  return (
    <div className="stack">
      <h1>Backups</h1>
      <Tabs label="Backups and snapshots" tabs={[tab('Backups', 'cluster'), tab('Collection snapshots', 'collection'), tab('Storage snapshots', 'server')]} />
      {chosen === 'cluster' && <ClusterBackups mayManage={access === 'manage'} />}
      {chosen === 'collection' && <Snapshots key="collection" ofCollection mayManage={access === 'manage'} />}
      {chosen === 'server' && <Snapshots key="server" ofCollection={false} mayManage={access === 'manage'} />}
    </div>
  );
}
