// SPDX-License-Identifier: Apache-2.0
/** The console's request history, stored newest first in localStorage. */
import { apiPrefix } from '../api/prefix';

const storageKey = `qdrantd-console:${apiPrefix}`;
const maxEntries = 50;
const maxEntryLength = 20_000;

export function loadHistory(): string[] {
  try {
    const stored: unknown = JSON.parse(localStorage.getItem(storageKey) ?? '[]');
    return Array.isArray(stored) ? stored.filter((text) => typeof text === 'string') : [];
  } catch {
    return []; // The stored value is not valid JSON.
  }
}

export function addToHistory(text: string): string[] {
  if (text.length > maxEntryLength) return loadHistory();
  const next = [text, ...loadHistory().filter((old) => old !== text)].slice(0, maxEntries);
  localStorage.setItem(storageKey, JSON.stringify(next));
  return next;
}

export function clearHistory(): void {
  localStorage.removeItem(storageKey);
}
