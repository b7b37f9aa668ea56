// SPDX-License-Identifier: Apache-2.0
import type { ScoredPoint } from './runSearch';

/** Counts how many of the exact results a search found. A result that ties with the last exact score counts, because ties have no defined order. */
export function recall(approximate: readonly ScoredPoint[], exact: readonly ScoredPoint[]): { found: number; total: number; missed: ScoredPoint[] } {
  const ids = new Set(approximate.map(({ id }) => String(id)));
  const missing = exact.filter(({ id }) => !ids.has(String(id)));
  const last = exact.at(-1)?.score;
  const exactIds = new Set(exact.map(({ id }) => String(id)));
  const ties = approximate.filter(({ id, score }) => !exactIds.has(String(id)) && last !== undefined && Math.abs(score - last) < 1e-5).length;
  // Each tie replaces one missing result with the same score.
  const missed = missing.slice(0, Math.max(0, missing.length - ties));
  return { found: exact.length - missed.length, total: exact.length, missed };
}
