// SPDX-License-Identifier: Apache-2.0
/** The syntactic position of the cursor in a JSON text, which may be incomplete. */
export interface JsonCursor {
  /** The keys from the root to the cursor. `null` stands for an array element. */
  path: (string | null)[];
  expects: 'key' | 'value' | 'nothing';
  /** The partial token before the cursor, without its opening quote. `from` is its offset. */
  word: string;
  from: number;
  inQuotes: boolean;
  /** The keys that the current object already has. */
  used: ReadonlySet<string>;
}

interface Level { key: string | null; isObject: boolean; used: Set<string>; afterColon: boolean; done: boolean }

export function cursorAtEnd(text: string): JsonCursor {
  const levels: Level[] = [];
  // The root level, which expects a single value.
  let level: Level = { key: null, isObject: false, used: new Set(), afterColon: false, done: false };
  const cursor = (word: string, from: number, inQuotes: boolean): JsonCursor => {
    const expects = level.done ? 'nothing' : level.isObject && !level.afterColon ? 'key' : 'value';
    const outer = [...levels.slice(1), level].slice(0, levels.length);
    const path = outer.map((enclosing, index) => (enclosing.isObject ? (index === outer.length - 1 && expects === 'key' ? undefined : enclosing.key) : null));
    return { path: path.filter((key) => key !== undefined), expects, word, from, inQuotes, used: level.used };
  };
  const consumeToken = (value: string) => {
    if (level.isObject && !level.afterColon) {
      level.key = value;
      level.used.add(value);
    }
    level.done = true;
  };
  let offset = 0;
  while (offset < text.length) {
    const char = text[offset] as string;
    if (char === '"') {
      const begin = ++offset;
      while (offset < text.length && text[offset] !== '"' && text[offset] !== '\n') offset += text[offset] === '\\' ? 2 : 1;
      const word = text.slice(begin, offset);
      if (offset >= text.length) return cursor(word, begin, true);
      consumeToken(word);
    } else if (char === '{' || char === '[') {
      levels.push(level);
      level = { key: null, isObject: char === '{', used: new Set(), afterColon: false, done: false };
    } else if (char === '}' || char === ']') {
      level = levels.pop() ?? level;
      level.done = true;
    } else if (char === ':') {
      level.afterColon = true;
      level.done = false;
    } else if (char === ',') {
      level.afterColon = false;
      level.done = false;
    } else if (/[\w.+-]/.test(char)) {
      const begin = offset;
      while (offset < text.length && /[\w.+-]/.test(text[offset] as string)) offset++;
      const word = text.slice(begin, offset);
      if (offset >= text.length) return cursor(word, begin, false);
      consumeToken(word);
      continue;
    }
    offset++;
  }
  return cursor('', text.length, false);
}
