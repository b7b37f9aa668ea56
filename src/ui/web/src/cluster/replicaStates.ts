// SPDX-License-Identifier: Apache-2.0
/** States of a shard's copy, in the same words wherever one is shown. */
import type { Level } from '../ui/StatusIcon';

export interface CopyState { level: Level; word: string; why: string }

const copied = { level: 'notice' as const, word: 'Recovery', why: 'The replica is receiving a shard transfer and does not serve requests yet.' };
const shared = { level: 'notice' as const, word: 'Resharding', why: 'Points are migrating to or from this replica while the number of shards changes.' };

const states: Record<string, CopyState> = {
  Active: { level: 'ok', word: 'Active', why: 'The replica is up to date and serves reads and writes.' },
  ActiveRead: { level: 'notice', word: 'ActiveRead', why: 'The replica serves reads, but writes do not wait for it.' },
  Dead: { level: 'bad', word: 'Dead', why: 'The replica has missed writes and serves no requests until it is resynchronized.' },
  Partial: { level: 'notice', word: 'Partial', why: 'The replica is receiving a shard transfer and already accepts writes.' },
  Initializing: { level: 'notice', word: 'Initializing', why: 'The replica has just been created.' },
  Listener: { level: 'off', word: 'Listener', why: 'The replica accepts writes, but reads prefer other replicas.' },
  ManualRecovery: { level: 'warn', word: 'ManualRecovery', why: 'The replica must be recovered manually.' },
  Recovery: copied,
  PartialSnapshot: copied,
  Resharding: shared,
  ReshardingScaleDown: shared,
};

export function copyState(state: string): CopyState {
  return states[state] ?? { level: 'notice', word: state, why: 'The replica is taking part in a shard transfer or in resharding.' };
}
