// SPDX-License-Identifier: Apache-2.0
/** The API key: kept for the tab, or in the browser where the user asks for it. One for each server behind a proxy. */
import { apiPrefix } from './prefix';

const name = `qdrantd-key:${apiPrefix}`;

export function apiKey(): string {
  return sessionStorage.getItem(name) ?? localStorage.getItem(name) ?? '';
}

export function isKeyRemembered(): boolean {
  return localStorage.getItem(name) !== null;
}

export function setApiKey(key: string, remember: boolean): void {
  sessionStorage.removeItem(name);
  localStorage.removeItem(name);
  if (key !== '') (remember ? localStorage : sessionStorage).setItem(name, key);
}
