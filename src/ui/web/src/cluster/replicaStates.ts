// SPDX-License-Identifier: Apache-2.0
/** States of a shard's copy, in the same words wherever one is shown. */
import type { Level } from '../ui/StatusIcon';

export interface CopyState { level: Level; word: string; why: string }

const copied = { level: 'notice' as const, word: 'gets its data', why: 'Is being copied, and answers nothing yet.' };
const shared = { level: 'notice' as const, word: 'gets its share', why: 'Takes or gives points while the number of shards changes.' };

const states: Record<string, CopyState> = {
  Active: { level: 'ok', word: 'ready', why: 'Up to date: answers reads and takes writes.' },
  ActiveRead: { level: 'notice', word: 'reads only', why: 'Answers reads; writes do not wait for it.' },
  Dead: { level: 'bad', word: 'dead', why: 'Lacks writes: answers nothing until it is copied anew.' },
  Partial: { level: 'notice', word: 'catches up', why: 'Is being copied, and takes writes already.' },
  Initializing: { level: 'notice', word: 'begins', why: 'Has just been made.' },
  Listener: { level: 'off', word: 'listens', why: 'Takes writes; reads prefer the others.' },
  ManualRecovery: { level: 'warn', word: 'waits for you', why: 'Is to be recovered by hand.' },
  Recovery: copied,
  PartialSnapshot: copied,
  Resharding: shared,
  ReshardingScaleDown: shared,
};

export function copyState(state: string): CopyState {
  return states[state] ?? { level: 'notice', word: state, why: 'Is being copied or divided.' };
}
