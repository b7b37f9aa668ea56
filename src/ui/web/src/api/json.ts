// SPDX-License-Identifier: Apache-2.0
/**
 * JSON parsing and serialization that preserve large integers. Point IDs have 64 bits and a JavaScript number has only 53, so unsafe integers become
 * `bigint`.
 */

const bigintPrefix = '\u0001integer:';
const largeInteger = /[[:,\s]-?\d{16,}[\s,\]}]/;
const token = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

export function parseJson(text: string): unknown {
  if (!largeInteger.test(text)) return JSON.parse(text);
  const escaped = text.replace(token, (match) =>
    /^-?\d{16,}$/.test(match) && !Number.isSafeInteger(Number(match)) ? `"\\u0001integer:${match}"` : match,
  );
  return JSON.parse(escaped, (_, value: unknown) => (typeof value === 'string' && value.startsWith(bigintPrefix) ? BigInt(value.slice(bigintPrefix.length)) : value));
}

export function jsonText(value: unknown, indent?: number): string {
  let hasBigint = false;
  const text = JSON.stringify(
    value,
    (_, item: unknown) => {
      if (typeof item !== 'bigint') return item;
      hasBigint = true;
      return bigintPrefix + item.toString();
    },
    indent,
  );
  return hasBigint ? text.replace(/"\\u0001integer:(-?\d+)"/g, '$1') : text;
}
