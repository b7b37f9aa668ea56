// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import type { ApiRequest } from '../api/request';
import { useRequest } from '../api/useRequest';
import { link } from '../app/route';
import { Dialog } from '../ui/Dialog';
import { JsonView } from '../ui/JsonView';
import { Duration, Time } from '../ui/Quantity';
import { Failed, Loading } from '../ui/State';

interface SlowRequest {
  collection_name: string;
  duration: number;
  datetime: string;
  request_name: string;
  approx_count: number;
  request_body: unknown;
}

const request: ApiRequest = { method: 'GET', path: '/profiler/slow_requests?limit=100' };
const maxRows = 8;

/** Groups requests by type and collection. The slowest request represents its group. */
function groupRequests(requests: readonly SlowRequest[]): SlowRequest[] {
  const groups = new Map<string, SlowRequest>();
  for (const slow of requests) {
    const key = `${slow.request_name} ${slow.collection_name}`;
    const slowest = groups.get(key);
    groups.set(key, slowest ? { ...slowest, approx_count: slowest.approx_count + slow.approx_count, datetime: slowest.datetime > slow.datetime ? slowest.datetime : slow.datetime } : slow);
  }
  return [...groups.values()].slice(0, maxRows);
}

export function SlowRequests() {
  const { data, error, loading, reload } = useRequest<{ requests: SlowRequest[] }>(request, { refreshMs: 20_000 });
  const [selected, setSelected] = useState<SlowRequest>();
  return (
    <section aria-label="Slow requests">
      <h2>Slow requests</h2>
      {loading && <Loading rows={3} />}
      {error && !data && <Failed error={error} retry={reload} />}
      {data?.requests.length === 0 && <p className="soft">No request has taken 50 ms or more on a shard.</p>}
      {data && data.requests.length > 0 && (
        <table className="plain-table">
          <thead><tr><th>Request</th><th>Collection</th><th className="right">Max duration</th><th className="right">Count</th><th className="right">Last seen</th></tr></thead>
          <tbody>
            {groupRequests(data.requests).map((slow) => (
              <tr key={`${slow.request_name} ${slow.collection_name}`}>
                <td><button type="button" className="as-link" onClick={() => setSelected(slow)}>{slow.request_name}</button></td>
                <td className="name"><a href={link(['collections', slow.collection_name])}>{slow.collection_name}</a></td>
                <td className="right"><Duration value={slow.duration} /></td>
                <td className="right number">{slow.approx_count}</td>
                <td className="right"><Time value={slow.datetime} /></td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {selected && (
        <Dialog title={`${selected.request_name} in ${selected.collection_name}`} onClose={() => setSelected(undefined)} wide>
          <p className="soft">This request took <Duration value={selected.duration} />. Add <code>"explain": true</code> to its body to see which stage is slow.</p>
          <JsonView value={selected.request_body} open={5} />
        </Dialog>
      )}
    </section>
  );
}
