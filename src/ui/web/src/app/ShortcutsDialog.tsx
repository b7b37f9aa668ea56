// SPDX-License-Identifier: Apache-2.0
import { Dialog } from '../ui/Dialog';
import { pages } from './keyboard';

export function ShortcutsDialog({ onClose }: { onClose: () => void }) {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <dl className="shortcuts">
        {pages.map(({ title, key }) => <div key={key}><dt><kbd>g</kbd> <kbd>{key}</kbd></dt><dd>{title}</dd></div>)}
        <div><dt><kbd>/</kbd></dt><dd>Focus the search box</dd></div>
        <div><dt><kbd>↑</kbd> <kbd>↓</kbd> <kbd>Enter</kbd></dt><dd>Select and open a table row</dd></div>
        <div><dt><kbd>Esc</kbd></dt><dd>Close the dialog or panel</dd></div>
        <div><dt><kbd>?</kbd></dt><dd>Show the keyboard shortcuts</dd></div>
      </dl>
    </Dialog>
  );
}
