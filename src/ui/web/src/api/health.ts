// SPDX-License-Identifier: Apache-2.0
/** `GET /cluster/health`: how the cluster is, what happens by itself, and what a person can do. */
import { useAnswer } from './useRequest';
import type { Level } from '../ui/StatusIcon';

export type Verdict = 'ok' | 'degraded' | 'at_risk' | 'unavailable';

export interface Finding {
  kind: string;
  severity: Verdict | 'info';
  since: string;
  message: string;
  next: string | null;
  action: string | null;
  collection?: string;
  shard_id?: number;
  peer_id?: number;
}

export interface Health {
  verdict: Verdict;
  summary: string;
  peer_id: number;
  checked_at: string;
  number_of_peers: number;
  silent_peers: number[];
  number_of_findings: number;
  findings: Finding[];
}

export const verdictWords: Record<Verdict | 'info', string> = {
  ok: 'Healthy',
  info: 'Info',
  degraded: 'Degraded',
  at_risk: 'At risk',
  unavailable: 'Unavailable',
};

export const verdictLevels: Record<Verdict | 'info', Level> = { ok: 'ok', info: 'notice', degraded: 'warn', at_risk: 'warn', unavailable: 'bad' };

export function useHealth() {
  return useAnswer<Health>({ method: 'GET', path: '/cluster/health' }, { every: 5000 });
}
