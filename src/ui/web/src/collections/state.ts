// SPDX-License-Identifier: Apache-2.0
/** Summarizes the status of a collection from its most severe health finding, or else from the operation in progress. */
import type { CollectionTopology } from '../api/topology';
import { verdictLevels, type Finding } from '../api/health';
import type { StatusLevel } from '../ui/StatusIcon';

export interface CollectionState { level: StatusLevel; label: string; description?: string; order: number }

const order = { unavailable: 0, at_risk: 1, degraded: 2, info: 6, ok: 6 };
const labels = { unavailable: 'Unavailable', at_risk: 'At risk', degraded: 'Degraded' };

export function worstFindings(findings: readonly Finding[]): Map<string, Finding> {
  const worst = new Map<string, Finding>();
  // The server lists the most severe findings first.
  for (const finding of findings) if (finding.collection !== undefined && !worst.has(finding.collection)) worst.set(finding.collection, finding);
  return worst;
}

export function collectionState(collection: CollectionTopology | undefined, finding: Finding | undefined): CollectionState {
  if (finding && finding.severity !== 'info' && finding.severity !== 'ok') {
    return { level: verdictLevels[finding.severity], label: labels[finding.severity], description: finding.message, order: order[finding.severity] };
  }
  if (!collection) return { level: 'off', label: '', order: 9 };
  if (collection.reshardings.length > 0) return { level: 'notice', label: 'Resharding', order: 3 };
  if (collection.transfers.length > 0) return { level: 'notice', label: 'Transferring', order: 4 };
  if (collection.shards.some(({ replicas }) => replicas.some((replica) => replica.isIndexing))) return { level: 'notice', label: 'Indexing', order: 5 };
  return { level: 'ok', label: 'Ready', order: 6 };
}
