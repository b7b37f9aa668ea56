// SPDX-License-Identifier: Apache-2.0
/** The CodeMirror configuration. This module is loaded when an editor is first shown. */
import { autocompletion, closeBrackets, closeBracketsKeymap, closeCompletion, completionKeymap, startCompletion, type CompletionSource } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import { bracketMatching, indentOnInput, indentUnit } from '@codemirror/language';
import { EditorState, Prec, type Extension } from '@codemirror/state';
import { drawSelection, EditorView, keymap, placeholder } from '@codemirror/view';
import { language } from './language';

export interface EditorOptions {
  parent: HTMLElement;
  text: string;
  label: string;
  hint?: string;
  complete: CompletionSource;
  onChange: (text: string) => void;
  /** Called on Ctrl+Enter. */
  onRun?: () => void;
  extensions?: Extension[];
}

const theme = EditorView.theme({
  '&': { fontSize: '12.5px', backgroundColor: 'var(--raised)', color: 'var(--text)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-content': { fontFamily: 'var(--mono)', lineHeight: '1.6', padding: '10px 0', caretColor: 'var(--text)' },
  '.cm-line': { padding: '0 12px' },
  '.cm-cursor': { borderLeftColor: 'var(--text)' },
  '.cm-selectionBackground, &.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground': { backgroundColor: 'var(--accent-soft)' },
  '.cm-matchingBracket, &.cm-focused .cm-matchingBracket': { backgroundColor: 'var(--accent-soft)', outline: 'none' },
  '.cm-placeholder': { color: 'var(--text-soft)' },
  '.cm-tooltip': { backgroundColor: 'var(--raised)', border: '1px solid var(--line-strong)', borderRadius: '6px', boxShadow: 'var(--shadow)', overflow: 'hidden' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { fontFamily: 'var(--mono)', maxHeight: '260px' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 10px' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': { backgroundColor: 'var(--accent-soft)', color: 'var(--text)' },
});

export function createEditor({ parent, text, label, hint, complete, onChange, onRun, extensions = [] }: EditorOptions): EditorView {
  const run = (view: EditorView) => {
    closeCompletion(view);
    onRun?.();
    return onRun !== undefined;
  };
  return new EditorView({
    parent,
    state: EditorState.create({
      doc: text,
      extensions: [
        language, theme, history(), drawSelection(), bracketMatching(), closeBrackets(), indentOnInput(), indentUnit.of('  '), EditorView.lineWrapping,
        // After a completion that ends in a slash, immediately suggest the next path segment.
        autocompletion({ override: [complete], icons: false, activateOnCompletion: ({ label, apply }) => /\/$/.test(typeof apply === 'string' ? apply : label) }),
        Prec.highest(keymap.of([{ key: 'Mod-Enter', run }])),
        keymap.of([...closeBracketsKeymap, ...defaultKeymap, ...historyKeymap, ...completionKeymap, { key: 'Ctrl-Space', run: startCompletion }, indentWithTab]),
        EditorView.contentAttributes.of({ 'aria-label': label, 'data-search': '' }),
        EditorView.updateListener.of((update) => update.docChanged && onChange(update.state.doc.toString())),
        ...(hint ? [placeholder(hint)] : []),
        ...extensions,
      ],
    }),
  });
}

export { completeBody, completeLine } from './complete';
