// SPDX-License-Identifier: Apache-2.0
/** Where in a JSON text somebody is typing. The text may be unfinished, as it is while one types. */
export interface JsonPlace {
  /** Keys from the outside in; `null` stands for "in a list". */
  path: (string | null)[];
  expects: 'key' | 'value' | 'nothing';
  /** What is typed already, without its quote, and where it begins. */
  word: string;
  from: number;
  inQuotes: boolean;
  /** Keys that the object has already. */
  used: ReadonlySet<string>;
}

interface Level { key: string | null; isObject: boolean; used: Set<string>; afterColon: boolean; done: boolean }

export function placeIn(text: string): JsonPlace {
  const levels: Level[] = [];
  // Around everything: a value is expected there.
  let level: Level = { key: null, isObject: false, used: new Set(), afterColon: false, done: false };
  const place = (word: string, from: number, inQuotes: boolean): JsonPlace => {
    const expects = level.done ? 'nothing' : level.isObject && !level.afterColon ? 'key' : 'value';
    const outer = [...levels.slice(1), level].slice(0, levels.length);
    const path = outer.map((one, index) => (one.isObject ? (index === outer.length - 1 && expects === 'key' ? undefined : one.key) : null));
    return { path: path.filter((key) => key !== undefined), expects, word, from, inQuotes, used: level.used };
  };
  const take = (value: string) => {
    if (level.isObject && !level.afterColon) {
      level.key = value;
      level.used.add(value);
    }
    level.done = true;
  };
  let at = 0;
  while (at < text.length) {
    const char = text[at] as string;
    if (char === '"') {
      const begin = ++at;
      while (at < text.length && text[at] !== '"' && text[at] !== '\n') at += text[at] === '\\' ? 2 : 1;
      const word = text.slice(begin, at);
      if (at >= text.length) return place(word, begin, true);
      take(word);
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
      const begin = at;
      while (at < text.length && /[\w.+-]/.test(text[at] as string)) at++;
      const word = text.slice(begin, at);
      if (at >= text.length) return place(word, begin, false);
      take(word);
      continue;
    }
    at++;
  }
  return place('', text.length, false);
}
