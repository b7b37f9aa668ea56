// SPDX-License-Identifier: Apache-2.0
import { lazy } from 'react';
import { useAccess } from '../api/access';
import { useRequest } from '../api/useRequest';
import { Failed, Loading } from '../ui/State';
import { Charts } from './Charts';
import { QuickStart } from './QuickStart';
import { Issues } from './Issues';
import { StorageUsage } from './StorageUsage';
import { SlowRequests } from './SlowRequests';
import './overview.css';

const Collections = lazy(() => import('../collections/Collections'));

/** Shows the quick start on an empty server, and otherwise metrics, storage usage, issues and slow requests. */
export default function Overview() {
  const { data, error, loading, reload } = useRequest<{ collections: unknown[] }>({ method: 'GET', path: '/collections' }, { refreshMs: 15_000 });
  const access = useAccess();
  if (loading) return <Loading rows={10} />;
  if (!data) return <Failed error={error} retry={reload} />;
  if (data.collections.length === 0) return <QuickStart />;
  // A collection-scoped key cannot read server-wide metrics.
  if (access === 'collections') return <Collections />;
  return (
    <div className="overview">
      <h1 className="hidden-label">Overview</h1>
      <Charts />
      <div className="overview-lists">
        <StorageUsage />
        <div className="stack wide-gap">
          <Issues title="Performance issues" />
          {access === 'manage' && <SlowRequests />}
        </div>
      </div>
    </div>
  );
}
