// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';

/** Copies text to the clipboard. With `isSmall` the button shows an icon instead of a label, for use in dense lists. */
export function CopyButton({ text, title = 'Copy', isSmall }: { text: string; title?: string; isSmall?: boolean }) {
  const [state, setState] = useState(title);
  const copy = async () => {
    setState((await writeToClipboard(text)) ? 'Copied' : 'Copy failed');
    setTimeout(() => setState(title), 1500);
  };
  if (!isSmall) return <button type="button" className="button small" onClick={() => void copy()}>{state}</button>;
  return (
    <button type="button" className="icon-button" aria-label={state} title={state} onClick={() => void copy()}>
      {state === 'Copied' ? '✓' : state === title ? <svg viewBox="0 0 14 14" aria-hidden><path d="M5 4.5h6.5V12H5zM2.5 9.5V2H9" /></svg> : '×'}
    </button>
  );
}

/** The Clipboard API is available only in secure contexts (HTTPS and localhost), so fall back to `execCommand` elsewhere. */
async function writeToClipboard(text: string): Promise<boolean> {
  if (navigator.clipboard) {
    try {
      await navigator.clipboard.writeText(text);
      return true;
    } catch {
      return false;
    }
  }
  const area = document.createElement('textarea');
  area.value = text;
  (document.querySelector('dialog[open]') ?? document.body).append(area);
  area.select();
  const succeeded = document.execCommand('copy');
  area.remove();
  return succeeded;
}
