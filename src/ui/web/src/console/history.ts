// SPDX-License-Identifier: Apache-2.0
/** Requests that were sent from the console, the newest first, kept in this browser. */
import { apiPrefix } from '../api/prefix';

const name = `qdrantd-console:${apiPrefix}`;
const kept = 50;
const longest = 20_000;

export function sentBefore(): string[] {
  try {
    const found: unknown = JSON.parse(localStorage.getItem(name) ?? '[]');
    return Array.isArray(found) ? found.filter((text) => typeof text === 'string') : [];
  } catch {
    return []; // written by hand
  }
}

export function remember(text: string): string[] {
  if (text.length > longest) return sentBefore();
  const next = [text, ...sentBefore().filter((old) => old !== text)].slice(0, kept);
  localStorage.setItem(name, JSON.stringify(next));
  return next;
}

export function forget(): void {
  localStorage.removeItem(name);
}
