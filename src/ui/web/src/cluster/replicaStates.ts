// SPDX-License-Identifier: Apache-2.0
/** The labels and descriptions of replica states, shared by all views. */
import type { StatusLevel } from '../ui/StatusIcon';

export interface ReplicaState { level: StatusLevel; label: string; description: string }

const recovering = { level: 'notice' as const, label: 'Recovery', description: 'The replica is receiving a shard transfer and does not serve requests yet.' };
const resharding = { level: 'notice' as const, label: 'Resharding', description: 'Points are migrating to or from this replica while the number of shards changes.' };

const states: Record<string, ReplicaState> = {
  Active: { level: 'ok', label: 'Active', description: 'The replica is up to date and serves reads and writes.' },
  ActiveRead: { level: 'notice', label: 'ActiveRead', description: 'The replica serves reads, but writes do not wait for it.' },
  Dead: { level: 'bad', label: 'Dead', description: 'The replica has missed writes and serves no requests until it is resynchronized.' },
  Partial: { level: 'notice', label: 'Partial', description: 'The replica is receiving a shard transfer and already accepts writes.' },
  Initializing: { level: 'notice', label: 'Initializing', description: 'The replica has just been created.' },
  Listener: { level: 'off', label: 'Listener', description: 'The replica accepts writes, but reads prefer other replicas.' },
  ManualRecovery: { level: 'warn', label: 'ManualRecovery', description: 'The replica must be recovered manually.' },
  Recovery: recovering,
  PartialSnapshot: recovering,
  Resharding: resharding,
  ReshardingScaleDown: resharding,
};

export function replicaState(state: string): ReplicaState {
  return states[state] ?? { level: 'notice', label: state, description: 'The replica is taking part in a shard transfer or in resharding.' };
}
