// SPDX-License-Identifier: Apache-2.0
/** The API key: kept for the tab, or in the browser where the user asks for it. One for each server behind a proxy. */
import { apiPrefix } from './prefix';

const storageKey = `qdrantd-key:${apiPrefix}`;

export function apiKey(): string {
  return sessionStorage.getItem(storageKey) ?? localStorage.getItem(storageKey) ?? '';
}

export function isKeyRemembered(): boolean {
  return localStorage.getItem(storageKey) !== null;
}

export function setApiKey(key: string, remember: boolean): void {
  sessionStorage.removeItem(storageKey);
  localStorage.removeItem(storageKey);
  if (key !== '') (remember ? localStorage : sessionStorage).setItem(storageKey, key);
}
