// SPDX-License-Identifier: Apache-2.0
import { Dialog } from '../ui/Dialog';
import { places } from './keyboard';

export function KeysDialog({ onClose }: { onClose: () => void }) {
  return (
    <Dialog title="Keys" onClose={onClose}>
      <dl className="keys">
        {places.map(({ title, key }) => <div key={key}><dt><kbd>g</kbd> <kbd>{key}</kbd></dt><dd>{title}</dd></div>)}
        <div><dt><kbd>/</kbd></dt><dd>search on this page</dd></div>
        <div><dt><kbd>↑</kbd> <kbd>↓</kbd> <kbd>Enter</kbd></dt><dd>in a table: choose and open</dd></div>
        <div><dt><kbd>Esc</kbd></dt><dd>close</dd></div>
        <div><dt><kbd>?</kbd></dt><dd>this list</dd></div>
      </dl>
    </Dialog>
  );
}
