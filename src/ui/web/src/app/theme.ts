// SPDX-License-Identifier: Apache-2.0
/** Light or dark by the system's choice, unless the user chose. */
import { useSyncExternalStore } from 'react';

export type Theme = 'light' | 'dark';

const name = 'qdrantd-theme';
const system = matchMedia('(prefers-color-scheme: dark)');
const watchers = new Set<() => void>();

function currentTheme(): Theme {
  const chosen = localStorage.getItem(name);
  return chosen === 'light' || chosen === 'dark' ? chosen : system.matches ? 'dark' : 'light';
}

export function applyTheme(): void {
  document.documentElement.dataset.theme = currentTheme();
  watchers.forEach((tell) => tell());
}

export function switchTheme(): void {
  const next = currentTheme() === 'dark' ? 'light' : 'dark';
  // Who comes back to what the system has follows it again.
  if (next === (system.matches ? 'dark' : 'light')) localStorage.removeItem(name);
  else localStorage.setItem(name, next);
  applyTheme();
}

system.addEventListener('change', applyTheme);

/** Charts draw on a canvas: they are drawn anew when this changes. */
export function useTheme(): Theme {
  return useSyncExternalStore((tell) => {
    watchers.add(tell);
    return () => watchers.delete(tell);
  }, currentTheme);
}
