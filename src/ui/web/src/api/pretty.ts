// SPDX-License-Identifier: Apache-2.0
/** Pretty-prints JSON. Short values stay on one line, and so do vectors of any length. */
import { jsonText } from './json';

/** `width` is the target line length. Values that cannot be split may exceed it. */
export function prettyJson(value: unknown, width = 100): string {
  return formatMultiline(value, '', width);
}

function formatMultiline(value: unknown, indent: string, width: number): string {
  const line = formatInline(value);
  if (typeof value !== 'object' || value === null || line.length + indent.length <= width) return line;
  const inner = `${indent}  `;
  if (Array.isArray(value)) {
    if (value.every((item) => typeof item === 'number')) return line;
    return `[\n${value.map((item) => inner + formatMultiline(item, inner, width)).join(',\n')}\n${indent}]`;
  }
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  return `{\n${entries.map(([key, item]) => `${inner}${JSON.stringify(key)}: ${formatMultiline(item, inner, width)}`).join(',\n')}\n${indent}}`;
}

function formatInline(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(formatInline).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return jsonText(value) ?? 'null';
  const parts = Object.entries(value).filter(([, item]) => item !== undefined).map(([key, item]) => `${JSON.stringify(key)}: ${formatInline(item)}`);
  return parts.length === 0 ? '{}' : `{ ${parts.join(', ')} }`;
}
