// SPDX-License-Identifier: Apache-2.0
/** JSON whose large integers stay what they are: ids of points have 64 bits, a number of JavaScript has 53. They become `bigint`. */

const mark = '\u0001integer:';
const largeInteger = /[[:,\s]-?\d{16,}[\s,\]}]/;
const token = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

export function parseJson(text: string): unknown {
  if (!largeInteger.test(text)) return JSON.parse(text);
  const marked = text.replace(token, (found) =>
    /^-?\d{16,}$/.test(found) && !Number.isSafeInteger(Number(found)) ? `"\\u0001integer:${found}"` : found,
  );
  return JSON.parse(marked, (_, value: unknown) => (typeof value === 'string' && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value));
}

export function jsonText(value: unknown, indent?: number): string {
  let hasLarge = false;
  const text = JSON.stringify(
    value,
    (_, item: unknown) => {
      if (typeof item !== 'bigint') return item;
      hasLarge = true;
      return mark + item.toString();
    },
    indent,
  );
  return hasLarge ? text.replace(/"\\u0001integer:(-?\d+)"/g, '$1') : text;
}
