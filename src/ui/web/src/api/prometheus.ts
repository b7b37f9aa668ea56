// SPDX-License-Identifier: Apache-2.0
/** Reads what `GET /metrics` answers. */
export interface Sample { name: string; labels: Record<string, string>; value: number }

const line = /^([A-Za-z_:][\w:]*)(?:\{(.*)\})? (\S+)/;
const label = /(\w+)="((?:[^"\\]|\\.)*)"/g;

export function parseMetrics(text: string): Sample[] {
  const samples: Sample[] = [];
  for (const row of text.split('\n')) {
    const found = row.startsWith('#') ? null : line.exec(row);
    if (!found) continue;
    const labels: Record<string, string> = {};
    for (const [, key, value] of (found[2] ?? '').matchAll(label)) {
      labels[key as string] = (value as string).replace(/\\(.)/g, (_, char: string) => (char === 'n' ? '\n' : char));
    }
    samples.push({ name: found[1] as string, labels, value: numberOf(found[3] as string) });
  }
  return samples;
}

function numberOf(text: string): number {
  return text === '+Inf' ? Infinity : Number(text);
}
