// SPDX-License-Identifier: Apache-2.0
import { useMemo } from 'react';
import { useParam } from '../app/route';
import { Select } from '../ui/Field';
import { bytes, count, duration } from '../ui/format';
import { LineChart, type Line } from '../ui/LineChart';
import { requestKinds, quantile, useMetrics, useMetricsError, type MetricsSnapshot } from './metrics';
import { Failed } from '../ui/State';

const minRangeSeconds = 30;
const ranges = [
  { value: '5', title: 'Last 5 minutes' },
  { value: '30', title: 'Last 30 minutes' },
  { value: '120', title: 'Last 2 hours' },
  { value: '360', title: 'Last 6 hours' },
];

const titles = { search: 'searches', read: 'reads', write: 'writes' };
const colours = { search: '--series-1', read: '--series-3', write: '--series-2' };

/** Charts the request rate, search latency, memory and CPU usage of the server that serves the UI. */
export function Charts() {
  const snapshots = useMetrics();
  const error = useMetricsError();
  const [range, setRange] = useParam('minutes', '5');
  const minutes = Number(range) || 5;
  const to = snapshots.at(-1)?.at ?? Date.now() / 1000;
  // Shortly after the UI is opened, the data covers less than the selected range, so narrow the axis to the data.
  const from = Math.max(to - minutes * 60, Math.min(snapshots[0]?.at ?? to, to - minRangeSeconds));
  const lines = useMemo(() => chartLines(snapshots.filter((snapshot, index) => snapshot.at >= from || (snapshots[index + 1]?.at ?? 0) >= from)), [snapshots, from]);
  const shared = { times: lines.times, from, to, group: 'overview' };
  return (
    <section aria-label="Charts" className="stack">
      <div className="row apart">
        <h2>Metrics</h2>
        <div><Select label="Time range" value={range} options={ranges} onChange={setRange} /></div>
      </div>
      {error !== undefined && <Failed error={error}><span className="soft">The charts resume when the server responds again.</span></Failed>}
      <div className="charts">
        <LineChart title="Requests per second" lines={lines.requests} format={(value) => count(Number(value.toPrecision(2)))} {...shared} />
        <LineChart title="Search latency" lines={lines.latency} format={duration} {...shared} />
        <LineChart title="Memory" lines={lines.memory} format={bytes} isBytes {...shared} />
        <LineChart title="CPU" lines={lines.cpu} format={(value) => String(Number(value.toPrecision(2)))} {...shared} />
      </div>
      <p className="soft small">The charts show this server's metrics since the UI was opened. Latency percentiles are estimated from histogram buckets (1 ms, 5 ms, 10 ms and so on).</p>
    </section>
  );
}

function chartLines(snapshots: readonly MetricsSnapshot[]) {
  const pairs = snapshots.slice(1).map((snapshot, index) => ({ snapshot, before: snapshots[index] as MetricsSnapshot, span: snapshot.at - (snapshots[index] as MetricsSnapshot).at }));
  const line = (title: string, colour: string, value: (pair: (typeof pairs)[number]) => number | null): Line => ({ title, colour, values: pairs.map(value) });
  const failed = line('failed', '--bad', ({ snapshot, before, span }) => (snapshot.failed - before.failed) / span);
  return {
    times: pairs.map(({ snapshot }) => snapshot.at),
    requests: [
      ...requestKinds.map((kind) => line(titles[kind], colours[kind], ({ snapshot, before, span }) => (snapshot.requests[kind] - before.requests[kind]) / span)),
      ...(failed.values.some((value) => value) ? [failed] : []),
    ],
    latency: [
      line('p50', '--series-1', ({ snapshot, before }) => quantile(before.took.search, snapshot.took.search, 0.5)),
      line('p99', '--series-2', ({ snapshot, before }) => quantile(before.took.search, snapshot.took.search, 0.99)),
    ],
    memory: [line('resident', '--series-1', ({ snapshot }) => snapshot.memory)],
    cpu: [line('cores used', '--series-1', ({ snapshot, before, span }) => (snapshot.cpu - before.cpu) / span)],
  };
}
