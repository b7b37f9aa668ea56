// SPDX-License-Identifier: Apache-2.0
/**
 * Scrapes `/metrics` while the UI is open. Each snapshot holds cumulative counters, so any two snapshots give a rate. Snapshots are saved in
 * sessionStorage.
 */
import { useSyncExternalStore } from 'react';
import { sendText } from '../api/client';
import { apiPrefix } from '../api/prefix';
import { parseMetrics, type Sample } from '../api/prometheus';

export const requestKinds = ['search', 'read', 'write'] as const;
export type RequestKind = (typeof requestKinds)[number];

export interface MetricsSnapshot {
  /** The Unix time in seconds. */
  at: number;
  requests: Record<RequestKind, number>;
  failed: number;
  /** Cumulative latency histograms, with one count for each of `latencyBuckets`. */
  took: Record<RequestKind, number[]>;
  cpu: number;
  memory: number;
  memoryLimit: number;
  disk: number;
}

export const latencyBuckets = [0.001, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5, 1, 5, 10, 50, Infinity];
const scrapeIntervalMs = 5000;
const maxSnapshots = 1400;
const storageKey = `qdrantd-looks:${apiPrefix}`;

/** Classifies a request by its REST endpoint or gRPC method. */
export function requestKindOf(labels: Record<string, string>): RequestKind {
  const endpoint = labels.endpoint ?? '';
  if (/query|search|recommend|discover|context/i.test(endpoint)) return 'search';
  if (/scroll|count|facet|\/points\/\{id\}|Points\/Get/i.test(endpoint)) return 'read';
  if (labels.method === 'GET' || (labels.method === 'POST' && endpoint.endsWith('/points'))) return 'read';
  return 'write';
}

export function summarizeMetrics(samples: readonly Sample[], at: number): MetricsSnapshot {
  const snapshot: MetricsSnapshot = {
    at, requests: { search: 0, read: 0, write: 0 }, failed: 0, cpu: 0, memory: 0, memoryLimit: 0, disk: 0,
    took: { search: latencyBuckets.map(() => 0), read: latencyBuckets.map(() => 0), write: latencyBuckets.map(() => 0) },
  };
  for (const { name, labels, value } of samples) {
    if (name.endsWith('_responses_total')) {
      snapshot.requests[requestKindOf(labels)] += value;
      const isFailure = name.includes('grpc') ? labels.status !== '0' : Number(labels.status) >= 400;
      if (isFailure) snapshot.failed += value;
    } else if (name.endsWith('_responses_duration_seconds_bucket')) {
      const bucket = latencyBuckets.indexOf(labels.le === '+Inf' ? Infinity : Number(labels.le));
      const counts = snapshot.took[requestKindOf(labels)];
      if (bucket >= 0) counts[bucket] = (counts[bucket] ?? 0) + value;
    } else if (name.endsWith('process_cpu_seconds_total')) snapshot.cpu = value;
    else if (name.endsWith('memory_resident_bytes')) snapshot.memory = value;
    else if (name.endsWith('qdrantd_memory_limit_bytes')) snapshot.memoryLimit = value;
    else if (name.endsWith('qdrantd_collection_disk_bytes')) snapshot.disk += value;
  }
  return snapshot;
}

/** Estimates a latency quantile between two histograms by interpolating within the bucket. Returns null if there were no requests. */
export function quantile(before: readonly number[], after: readonly number[], fraction: number): number | null {
  const counts = after.map((value, index) => value - (before[index] ?? 0));
  const total = counts.at(-1) ?? 0;
  if (total <= 0) return null;
  const rank = total * fraction;
  const bucket = counts.findIndex((count) => count >= rank);
  const low = bucket === 0 ? 0 : (latencyBuckets[bucket - 1] as number);
  const high = latencyBuckets[bucket] as number;
  if (high === Infinity) return low;
  const below = bucket === 0 ? 0 : (counts[bucket - 1] as number);
  return low + ((high - low) * (rank - below)) / Math.max(1e-9, (counts[bucket] as number) - below);
}

export interface CollectionSize { name: string; points: number; disk: number }

/** Returns the point count and disk usage of each collection on this server, largest first. */
export function collectionSizes(samples: readonly Sample[]): CollectionSize[] {
  const sizes = new Map<string, CollectionSize>();
  for (const { name, labels, value } of samples) {
    const isDisk = name.endsWith('qdrantd_collection_disk_bytes');
    if (labels.id === undefined || !(isDisk || name.endsWith('collection_points'))) continue;
    const size = sizes.get(labels.id) ?? { name: labels.id, points: 0, disk: 0 };
    size[isDisk ? 'disk' : 'points'] = value;
    sizes.set(size.name, size);
  }
  return [...sizes.values()].sort((a, b) => b.disk - a.disk || b.points - a.points);
}

let snapshots: readonly MetricsSnapshot[] = loadSnapshots();
let sizes: readonly CollectionSize[] | undefined;
/** With many collections the response is large and costs the server about 50 ms per megabyte. The interval grows to 500 times that cost. */
let intervalMs = scrapeIntervalMs;
const intervalMsPerByte = 0.025;
let scrapeError: unknown;
let timer: number | undefined;
let generation = 0;
const listeners = new Set<() => void>();

function loadSnapshots(): MetricsSnapshot[] {
  try {
    const parsed = JSON.parse(sessionStorage.getItem(storageKey) ?? '[]') as MetricsSnapshot[];
    const oldest = Date.now() / 1000 - 6 * 3600;
    return parsed.filter((snapshot) => snapshot.at > oldest);
  } catch {
    return [];
  }
}

/** Drops every other snapshot in the older half. This loses only resolution, because the counters are cumulative. */
export function downsample(all: readonly MetricsSnapshot[]): readonly MetricsSnapshot[] {
  if (all.length <= maxSnapshots) return all;
  const half = all.length >> 1;
  return all.filter((_, index) => index >= half || index % 2 === 0);
}

async function scrape(): Promise<void> {
  try {
    const text = await sendText({ method: 'GET', path: '/metrics' }, { background: true });
    const samples = parseMetrics(text);
    const next = summarizeMetrics(samples, Date.now() / 1000);
    sizes = collectionSizes(samples);
    intervalMs = Math.max(scrapeIntervalMs, text.length * intervalMsPerByte);
    const last = snapshots.at(-1);
    const hasRestarted = last !== undefined && next.cpu < last.cpu;
    snapshots = downsample(hasRestarted ? [next] : [...snapshots, next]);
    scrapeError = undefined;
    if (snapshots.length % 6 === 0) saveSnapshots();
  } catch (error) {
    scrapeError = error;
  }
  listeners.forEach((listener) => listener());
}

function saveSnapshots(): void {
  try {
    sessionStorage.setItem(storageKey, JSON.stringify(snapshots));
  } catch {
    sessionStorage.removeItem(storageKey); // The storage quota is exhausted, so the charts start empty after a reload.
  }
}

function startPolling(): void {
  window.clearTimeout(timer);
  const startedGeneration = ++generation;
  const poll = () => {
    // Skip the scrape if the last snapshot is recent, as it is when the user returns to the page quickly.
    const isFresh = snapshots.length > 2 && sizes !== undefined && Date.now() / 1000 - (snapshots.at(-1)?.at ?? 0) < scrapeIntervalMs / 2000;
    void (isFresh ? Promise.resolve() : scrape()).finally(() => {
      // A line needs three snapshots, so take the first ones in quick succession.
      const delayMs = snapshots.length < 3 ? scrapeIntervalMs / 10 : document.hidden ? intervalMs * 10 : intervalMs;
      if (startedGeneration === generation && listeners.size > 0) timer = window.setTimeout(poll, delayMs);
    });
  };
  poll();
}

document.addEventListener('visibilitychange', () => {
  if (!document.hidden && listeners.size > 0) startPolling();
});

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  if (listeners.size === 1) startPolling();
  return () => {
    listeners.delete(listener);
    if (listeners.size > 0) return;
    window.clearTimeout(timer);
    saveSnapshots();
  };
}

export function useMetrics(): readonly MetricsSnapshot[] {
  return useSyncExternalStore(subscribe, () => snapshots);
}

export function useMetricsError(): unknown {
  return useSyncExternalStore(subscribe, () => scrapeError);
}

/** Returns undefined until the first scrape succeeds. */
export function useCollectionSizes(): readonly CollectionSize[] | undefined {
  return useSyncExternalStore(subscribe, () => sizes);
}
