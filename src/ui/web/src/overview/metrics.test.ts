// SPDX-License-Identifier: Apache-2.0
// @vitest-environment jsdom
import { expect, test } from 'vitest';
import { parseMetrics } from '../api/prometheus';
import { latencyBuckets, requestKindOf, summarizeMetrics, quantile, collectionSizes, downsample, type MetricsSnapshot } from './metrics';

const text = `# TYPE rest_responses_total counter
rest_responses_total{method="POST",endpoint="/collections/{collection_name}/points/query",status="200"} 7
rest_responses_total{method="POST",endpoint="/collections/{collection_name}/points/query",status="400"} 2
rest_responses_total{method="PUT",endpoint="/collections/{collection_name}/points",status="200"} 3
grpc_responses_total{endpoint="/qdrant.Points/Get",status="0"} 5
rest_responses_duration_seconds_bucket{method="POST",endpoint="/collections/{collection_name}/points/query",status="200",le="0.005"} 6
rest_responses_duration_seconds_bucket{method="POST",endpoint="/collections/{collection_name}/points/query",status="200",le="+Inf"} 7
memory_resident_bytes 1000
qdrantd_collection_disk_bytes{id="a \\"b\\""} 11
`;

test('sums metric samples by request kind', () => {
  const snapshot = summarizeMetrics(parseMetrics(text), 1);
  expect(snapshot.requests).toEqual({ search: 9, read: 5, write: 3 });
  expect(snapshot).toMatchObject({ failed: 2, memory: 1000, disk: 11 });
  expect(snapshot.took.search[latencyBuckets.indexOf(0.005)]).toBe(6);
  expect(snapshot.took.search.at(-1)).toBe(7);
});

test('unescapes quotes in label values', () => {
  expect(parseMetrics(text).at(-1)?.labels.id).toBe('a "b"');
});

test('classifies retrieving points as a read and upserting them as a write', () => {
  const endpoint = '/collections/{collection_name}/points';
  expect(requestKindOf({ method: 'POST', endpoint })).toBe('read');
  expect(requestKindOf({ method: 'PUT', endpoint })).toBe('write');
});

test('interpolates a quantile within its bucket', () => {
  const none = latencyBuckets.map(() => 0);
  // The histogram holds 100 requests between 1 and 5 ms.
  const after = latencyBuckets.map((bound) => (bound >= 0.005 ? 100 : 0));
  expect(quantile(none, after, 0.5)).toBeCloseTo(0.003);
  expect(quantile(none, none, 0.5)).toBeNull();
});

test('downsamples old snapshots and keeps recent ones', () => {
  const all = Array.from({ length: 2000 }, (_, at) => ({ at }) as MetricsSnapshot);
  const retained = downsample(all);
  expect(retained).toHaveLength(1500);
  expect(retained.slice(-1000)).toEqual(all.slice(-1000));
});

test('sorts collections by disk usage', () => {
  const samples = parseMetrics('collection_points{id="a"} 3\ncollection_points{id="b"} 4\nqdrantd_collection_disk_bytes{id="b"} 9\n');
  expect(collectionSizes(samples)).toEqual([{ name: 'b', points: 4, disk: 9 }, { name: 'a', points: 3, disk: 0 }]);
});
