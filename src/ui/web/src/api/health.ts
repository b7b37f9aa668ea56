// SPDX-License-Identifier: Apache-2.0
/** `GET /cluster/health`: the overall verdict, and findings with their automatic next step and recommended action. */
import { useRequest } from './useRequest';
import type { StatusLevel } from '../ui/StatusIcon';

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

export const verdictLabels: Record<Verdict | 'info', string> = {
  ok: 'Healthy',
  info: 'Info',
  degraded: 'Degraded',
  at_risk: 'At risk',
  unavailable: 'Unavailable',
};

export const verdictLevels: Record<Verdict | 'info', StatusLevel> = { ok: 'ok', info: 'notice', degraded: 'warn', at_risk: 'warn', unavailable: 'bad' };

export function useHealth() {
  return useRequest<Health>({ method: 'GET', path: '/cluster/health' }, { refreshMs: 5000 });
}
