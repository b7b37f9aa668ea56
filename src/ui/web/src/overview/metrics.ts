// SPDX-License-Identifier: Apache-2.0
/** What `/metrics` told while the page was open: sums since the server's start, from which rates are made for any span. */
import { useSyncExternalStore } from 'react';
import { sendText } from '../api/client';
import { apiPrefix } from '../api/prefix';
import { parseMetrics, type Sample } from '../api/prometheus';

export const kinds = ['search', 'read', 'write'] as const;
export type Kind = (typeof kinds)[number];

export interface Look {
  /** Seconds since 1970. */
  at: number;
  requests: Record<Kind, number>;
  failed: number;
  /** Answers by their duration: up to each of `bounds`, and all. */
  took: Record<Kind, number[]>;
  cpu: number;
  memory: number;
  memoryLimit: number;
  disk: number;
}

export const bounds = [0.001, 0.005, 0.01, 0.02, 0.05, 0.1, 0.5, 1, 5, 10, 50, Infinity];
const every = 5000;
const keptLooks = 1400;
const storedName = `qdrantd-looks:${apiPrefix}`;

/** By the endpoint of REST or the method of gRPC. */
export function kindOf(labels: Record<string, string>): Kind {
  const endpoint = labels.endpoint ?? '';
  if (/query|search|recommend|discover|context/i.test(endpoint)) return 'search';
  if (/scroll|count|facet|\/points\/\{id\}|Points\/Get/i.test(endpoint)) return 'read';
  if (labels.method === 'GET' || (labels.method === 'POST' && endpoint.endsWith('/points'))) return 'read';
  return 'write';
}

export function lookOf(samples: readonly Sample[], at: number): Look {
  const look: Look = {
    at, requests: { search: 0, read: 0, write: 0 }, failed: 0, cpu: 0, memory: 0, memoryLimit: 0, disk: 0,
    took: { search: bounds.map(() => 0), read: bounds.map(() => 0), write: bounds.map(() => 0) },
  };
  for (const { name, labels, value } of samples) {
    if (name.endsWith('_responses_total')) {
      look.requests[kindOf(labels)] += value;
      const isFailure = name.includes('grpc') ? labels.status !== '0' : Number(labels.status) >= 400;
      if (isFailure) look.failed += value;
    } else if (name.endsWith('_responses_duration_seconds_bucket')) {
      const place = bounds.indexOf(labels.le === '+Inf' ? Infinity : Number(labels.le));
      const counts = look.took[kindOf(labels)];
      if (place >= 0) counts[place] = (counts[place] ?? 0) + value;
    } else if (name.endsWith('process_cpu_seconds_total')) look.cpu = value;
    else if (name.endsWith('memory_resident_bytes')) look.memory = value;
    else if (name.endsWith('qdrantd_memory_limit_bytes')) look.memoryLimit = value;
    else if (name.endsWith('qdrantd_collection_disk_bytes')) look.disk += value;
  }
  return look;
}

/** The duration that so many of the answers between two looks kept, estimated within the bounds; null where there were none. */
export function quantile(before: readonly number[], after: readonly number[], share: number): number | null {
  const counts = after.map((value, index) => value - (before[index] ?? 0));
  const all = counts.at(-1) ?? 0;
  if (all <= 0) return null;
  const wanted = all * share;
  const place = counts.findIndex((count) => count >= wanted);
  const low = place === 0 ? 0 : (bounds[place - 1] as number);
  const high = bounds[place] as number;
  if (high === Infinity) return low;
  const below = place === 0 ? 0 : (counts[place - 1] as number);
  return low + ((high - low) * (wanted - below)) / Math.max(1e-9, (counts[place] as number) - below);
}

export interface Size { name: string; points: number; disk: number }

/** What each collection takes on this server, the largest first. */
export function sizesOf(samples: readonly Sample[]): Size[] {
  const sizes = new Map<string, Size>();
  for (const { name, labels, value } of samples) {
    const isDisk = name.endsWith('qdrantd_collection_disk_bytes');
    if (labels.id === undefined || !(isDisk || name.endsWith('collection_points'))) continue;
    const size = sizes.get(labels.id) ?? { name: labels.id, points: 0, disk: 0 };
    size[isDisk ? 'disk' : 'points'] = value;
    sizes.set(size.name, size);
  }
  return [...sizes.values()].sort((a, b) => b.disk - a.disk || b.points - a.points);
}

let looks: readonly Look[] = stored();
let sizes: readonly Size[] | undefined;
/** Many collections make a long page, which costs the server some 50 ms a megabyte. It gets 500 times as long to rest. */
let rest = every;
const restPerByte = 0.025;
let problem: unknown;
let timer: number | undefined;
let turn = 0;
const watchers = new Set<() => void>();

function stored(): Look[] {
  try {
    const found = JSON.parse(sessionStorage.getItem(storedName) ?? '[]') as Look[];
    const oldest = Date.now() / 1000 - 6 * 3600;
    return found.filter((look) => look.at > oldest);
  } catch {
    return [];
  }
}

/** Older looks are thinned out; nothing is lost but detail, since each holds sums. */
export function thinned(all: readonly Look[]): readonly Look[] {
  if (all.length <= keptLooks) return all;
  const half = all.length >> 1;
  return all.filter((_, index) => index >= half || index % 2 === 0);
}

async function look(): Promise<void> {
  try {
    const text = await sendText({ method: 'GET', path: '/metrics' }, { background: true });
    const samples = parseMetrics(text);
    const next = lookOf(samples, Date.now() / 1000);
    sizes = sizesOf(samples);
    rest = Math.max(every, text.length * restPerByte);
    const last = looks.at(-1);
    const hasRestarted = last !== undefined && next.cpu < last.cpu;
    looks = thinned(hasRestarted ? [next] : [...looks, next]);
    problem = undefined;
    if (looks.length % 6 === 0) store();
  } catch (error) {
    problem = error;
  }
  watchers.forEach((tell) => tell());
}

function store(): void {
  try {
    sessionStorage.setItem(storedName, JSON.stringify(looks));
  } catch {
    sessionStorage.removeItem(storedName); // full: the charts begin anew after a reload
  }
}

function begin(): void {
  window.clearTimeout(timer);
  const mine = ++turn;
  const again = () => {
    // Who comes back at once goes on with what is there.
    const isFresh = looks.length > 2 && sizes !== undefined && Date.now() / 1000 - (looks.at(-1)?.at ?? 0) < every / 2000;
    void (isFresh ? Promise.resolve() : look()).finally(() => {
      // The first lines appear at once: it takes three looks for them.
      const wait = looks.length < 3 ? every / 10 : document.hidden ? rest * 10 : rest;
      if (mine === turn && watchers.size > 0) timer = window.setTimeout(again, wait);
    });
  };
  again();
}

document.addEventListener('visibilitychange', () => {
  if (!document.hidden && watchers.size > 0) begin();
});

function watch(tell: () => void): () => void {
  watchers.add(tell);
  if (watchers.size === 1) begin();
  return () => {
    watchers.delete(tell);
    if (watchers.size > 0) return;
    window.clearTimeout(timer);
    store();
  };
}

export function useLooks(): readonly Look[] {
  return useSyncExternalStore(watch, () => looks);
}

export function useLooksProblem(): unknown {
  return useSyncExternalStore(watch, () => problem);
}

/** Undefined until the server has told. */
export function useSizes(): readonly Size[] | undefined {
  return useSyncExternalStore(watch, () => sizes);
}
