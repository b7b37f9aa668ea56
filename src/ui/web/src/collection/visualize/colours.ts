// SPDX-License-Identifier: Apache-2.0
/** Colours for the values of a field: one for each frequent value, or a scale for numbers. */

export const categories = 8;
/** The colour of all that has none of its own. */
export const other = categories;
export const steps = 10;

export interface Category { value: string; count: number }

export type Colouring =
  | { kind: 'categories'; legend: Category[]; others: number; places: Uint8Array }
  /** `places` are steps of the scale by rank, so that one outlier does not make all others look alike; `other` has no value. */
  | { kind: 'numbers'; from: number; middle: number; to: number; places: Uint8Array };

export const noColours = (count: number): Colouring => ({ kind: 'categories', legend: [], others: count, places: new Uint8Array(count) });

const wordOf = (value: unknown): string | undefined => {
  const first: unknown = Array.isArray(value) ? value[0] : value;
  return first == null || typeof first === 'object' || first === '' ? undefined : String(first);
};

export function colouring(values: readonly unknown[]): Colouring {
  const numbers = values.filter((value) => typeof value === 'number');
  if (numbers.length > 0 && numbers.length >= values.filter((value) => value != null).length && new Set(numbers).size > 12) return scale(values, numbers);
  const counts = new Map<string, number>();
  for (const value of values) {
    const word = wordOf(value);
    if (word !== undefined) counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  const legend = [...counts].sort(([a, x], [b, y]) => y - x || a.localeCompare(b)).slice(0, categories).map(([value, count]) => ({ value, count }));
  const known = new Map(legend.map(({ value }, place) => [value, place]));
  const places = Uint8Array.from(values, (value) => known.get(wordOf(value) ?? '') ?? other);
  return { kind: 'categories', legend, others: places.reduce((sum, place) => sum + Number(place === other), 0), places };
}

function scale(values: readonly unknown[], numbers: number[]): Colouring {
  const sorted = numbers.sort((a, b) => a - b);
  const at = (share: number) => sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] as number;
  const bounds = Array.from({ length: steps - 1 }, (_, step) => at((step + 1) / steps));
  const stepOf = (value: number) => bounds.reduce((step, bound) => step + Number(value >= bound), 0);
  // Steps are counted after the categories, so that both kinds share one list of colours.
  const places = Uint8Array.from(values, (value) => (typeof value === 'number' ? other + 1 + stepOf(value) : other));
  return { kind: 'numbers', from: at(0), middle: at(0.5), to: at(1), places };
}

/** The field that tells the most in few colours: several values, and none that nearly all points have. */
export function bestField(names: readonly string[], valuesOf: (name: string) => readonly unknown[]): string {
  const worth = (name: string) => {
    const values = valuesOf(name);
    const found = colouring(values);
    if (found.kind === 'numbers') return 0.1;
    return found.legend.reduce((sum, { count }) => sum - (count / values.length) * Math.log(count / values.length), 0) * (1 - found.others / values.length);
  };
  const [best] = names.map((name) => ({ name, by: worth(name) })).sort((a, b) => b.by - a.by);
  return best && best.by > 0 ? best.name : '';
}
