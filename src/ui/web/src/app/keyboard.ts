// SPDX-License-Identifier: Apache-2.0
/** Global keyboard shortcuts: `/` focuses the search box, `g` followed by a letter opens a page, and `?` lists the shortcuts. */
import { useEffect } from 'react';
import { navigate, link } from './route';

export const pages = [
  { title: 'Overview', path: [], key: 'o' },
  { title: 'Collections', path: ['collections'], key: 'c' },
  { title: 'Search', path: ['search'], key: 's' },
  { title: 'Cluster', path: ['cluster'], key: 'u' },
  { title: 'Backups', path: ['backups'], key: 'b' },
  { title: 'Console', path: ['console'], key: 'n' },
] as const;

const isTyping = (target: EventTarget | null) =>
  target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));

export function useShortcuts(showHelp: () => void): void {
  useEffect(() => {
    let gPressedAt = 0;
    const onKeyDown = (event: KeyboardEvent) => {
      if (isTyping(event.target) || event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]')) return;
      const page = event.timeStamp - gPressedAt < 1500 ? pages.find(({ key }) => key === event.key) : undefined;
      gPressedAt = event.key === 'g' ? event.timeStamp : 0;
      if (page) navigate(link(page.path));
      else if (event.key === '?') showHelp();
      else if (event.key === '/') {
        const searchBox = document.querySelector<HTMLElement>('main input[type="search"], main [data-search]');
        if (!searchBox) return;
        searchBox.focus();
      } else return;
      event.preventDefault();
    };
    window.addEventListener('keydown', onKeyDown);
    return () => window.removeEventListener('keydown', onKeyDown);
  }, [showHelp]);
}
