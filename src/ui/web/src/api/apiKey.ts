// SPDX-License-Identifier: Apache-2.0
/**
 * Stores the API key in sessionStorage, or in localStorage on request. The entry is specific to the path prefix, because one reverse proxy can front
 * several servers.
 */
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
