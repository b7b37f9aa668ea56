// SPDX-License-Identifier: Apache-2.0
/** Syntax highlighting and indentation for JSON and for console requests (a `METHOD /path` line followed by a body). */
import { HighlightStyle, StreamLanguage, syntaxHighlighting } from '@codemirror/language';
import { tags } from '@lezer/highlight';

interface State { depth: number; isPath: boolean }

const tokenizer = StreamLanguage.define<State>({
  startState: () => ({ depth: 0, isPath: false }),
  token(input, state) {
    if (input.sol()) {
      state.isPath = false;
      if (state.depth === 0 && input.match(/^(GET|POST|PUT|PATCH|DELETE|HEAD)\b/)) {
        state.isPath = true;
        return 'keyword';
      }
    }
    if (input.eatSpace()) return null;
    if (state.isPath) {
      input.skipToEnd();
      return 'url';
    }
    if (input.match(/^(#|\/\/).*/)) return 'comment';
    if (input.match(/^"(?:[^"\\]|\\.)*"?/)) return input.match(/^\s*:/, false) ? 'propertyName' : 'string';
    if (input.match(/^-?\d[\d.eE+-]*/)) return 'number';
    if (input.match(/^(true|false|null)\b/)) return 'atom';
    const char = input.next();
    if (char === '{' || char === '[') state.depth++;
    if (char === '}' || char === ']') state.depth = Math.max(0, state.depth - 1);
    return null;
  },
  indent: (state, textAfter, context) => Math.max(0, state.depth - (/^\s*[}\]]/.test(textAfter) ? 1 : 0)) * context.unit,
  languageData: { closeBrackets: { brackets: ['{', '[', '"'] }, indentOnInput: /^\s*[}\]]$/, commentTokens: { line: '#' } },
});

const colours = HighlightStyle.define([
  { tag: tags.keyword, color: 'var(--accent)', fontWeight: '600' },
  { tag: tags.url, color: 'var(--text)' },
  { tag: tags.propertyName, color: 'var(--text)' },
  { tag: tags.string, color: 'var(--accent)' },
  { tag: [tags.number, tags.atom], color: 'var(--series-3)' },
  { tag: tags.comment, color: 'var(--text-soft)' },
]);

export const language = [tokenizer, syntaxHighlighting(colours)];
