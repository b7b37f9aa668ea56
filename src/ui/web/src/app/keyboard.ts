// SPDX-License-Identifier: Apache-2.0
/** `/` goes to the search box of the page, `g` and a letter to another page, `?` lists the keys. */
import { useEffect } from 'react';
import { go, link } from './route';

export const places = [
  { title: 'Overview', path: [], key: 'o' },
  { title: 'Collections', path: ['collections'], key: 'c' },
  { title: 'Search', path: ['search'], key: 's' },
  { title: 'Cluster', path: ['cluster'], key: 'u' },
  { title: 'Backups', path: ['backups'], key: 'b' },
  { title: 'Console', path: ['console'], key: 'n' },
] as const;

const isTyping = (target: EventTarget | null) =>
  target instanceof HTMLElement && (target.isContentEditable || /^(INPUT|TEXTAREA|SELECT)$/.test(target.tagName));

export function useKeyboard(showHelp: () => void): void {
  useEffect(() => {
    let wasG = 0;
    const press = (event: KeyboardEvent) => {
      if (isTyping(event.target) || event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]')) return;
      const place = event.timeStamp - wasG < 1500 ? places.find(({ key }) => key === event.key) : undefined;
      wasG = event.key === 'g' ? event.timeStamp : 0;
      if (place) go(link(place.path));
      else if (event.key === '?') showHelp();
      else if (event.key === '/') {
        const box = document.querySelector<HTMLElement>('main input[type="search"], main [data-search]');
        if (!box) return;
        box.focus();
      } else return;
      event.preventDefault();
    };
    window.addEventListener('keydown', press);
    return () => window.removeEventListener('keydown', press);
  }, [showHelp]);
}
