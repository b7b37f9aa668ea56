// SPDX-License-Identifier: Apache-2.0
/** Response types and hooks for `GET /cluster/autopilot` (replica placement and the plan) and `GET /quotas`. */
import { useRequest } from '../api/useRequest';

export interface PeerPlacement { zone: string | null; draining: boolean; silent_sec: number; replicas: number; replica_bytes: number; free_disk_bytes: number | null }

export interface Step {
  action: 'replicate_shard' | 'move_shard' | 'drop_replica';
  collection: string;
  shard_id: number;
  from_peer_id: number;
  to_peer_id: number | null;
  status: 'running' | 'next' | 'waiting' | 'later' | 'suggested';
  wait_sec: number;
  reason: string;
  why: string;
}

export interface Obstacle { collection: string; shard_id: number; peer_id: number | null; why: string }

export interface Autopilot {
  enabled: boolean;
  paused: boolean;
  grace_sec: number;
  max_transfers: number;
  peers: Record<string, PeerPlacement>;
  plan: Step[];
  obstacles: Obstacle[];
}

export interface Usage { resident_memory_percent: number | null; disk_usage_percent: number | null; exceeded?: boolean }

export interface QuotaConfig { enabled: boolean; max_resident_memory_percent?: number | null; max_disk_usage_percent?: number | null; release_margin_percent?: number | null }

export interface Quotas { config: QuotaConfig; usage: Usage; peers?: Record<string, Usage> }

export const useAutopilot = (isCluster: boolean) =>
  useRequest<Autopilot>(isCluster ? { method: 'GET', path: '/cluster/autopilot' } : undefined, { refreshMs: 5000 });

export const useQuotas = () => useRequest<Quotas>({ method: 'GET', path: '/quotas' }, { refreshMs: 15_000 });
