// SPDX-License-Identifier: Apache-2.0
/** Assigns colours to the values of a field: a categorical palette for frequent values, or a sequential scale for numbers. */

export const maxCategories = 8;
/** The palette index for missing and infrequent values. */
export const otherColour = maxCategories;
export const scaleSteps = 10;

export interface Category { value: string; count: number }

export type Colouring =
  | { kind: 'categories'; legend: Category[]; others: number; colourIndexes: Uint8Array }
  /** The scale steps are quantiles, so that an outlier does not push all other points into one colour. Missing values get `otherColour`. */
  | { kind: 'numbers'; from: number; median: number; to: number; colourIndexes: Uint8Array };

export const noColours = (count: number): Colouring => ({ kind: 'categories', legend: [], others: count, colourIndexes: new Uint8Array(count) });

const categoryOf = (value: unknown): string | undefined => {
  const first: unknown = Array.isArray(value) ? value[0] : value;
  return first == null || typeof first === 'object' || first === '' ? undefined : String(first);
};

export function colouring(values: readonly unknown[]): Colouring {
  const numbers = values.filter((value) => typeof value === 'number');
  if (numbers.length > 0 && numbers.length >= values.filter((value) => value != null).length && new Set(numbers).size > 12) return numericColouring(values, numbers);
  const counts = new Map<string, number>();
  for (const value of values) {
    const category = categoryOf(value);
    if (category !== undefined) counts.set(category, (counts.get(category) ?? 0) + 1);
  }
  const legend = [...counts].sort(([a, x], [b, y]) => y - x || a.localeCompare(b)).slice(0, maxCategories).map(([value, count]) => ({ value, count }));
  const indexByValue = new Map(legend.map(({ value }, index) => [value, index]));
  const colourIndexes = Uint8Array.from(values, (value) => indexByValue.get(categoryOf(value) ?? '') ?? otherColour);
  return { kind: 'categories', legend, others: colourIndexes.reduce((sum, index) => sum + Number(index === otherColour), 0), colourIndexes };
}

function numericColouring(values: readonly unknown[], numbers: number[]): Colouring {
  const sorted = numbers.sort((a, b) => a - b);
  const quantile = (fraction: number) => sorted[Math.min(sorted.length - 1, Math.floor(fraction * sorted.length))] as number;
  const bounds = Array.from({ length: scaleSteps - 1 }, (_, step) => quantile((step + 1) / scaleSteps));
  const stepOf = (value: number) => bounds.reduce((step, bound) => step + Number(value >= bound), 0);
  // The scale steps follow the categorical colours in the palette, so both kinds of colouring share one index space.
  const colourIndexes = Uint8Array.from(values, (value) => (typeof value === 'number' ? otherColour + 1 + stepOf(value) : otherColour));
  return { kind: 'numbers', from: quantile(0), median: quantile(0.5), to: quantile(1), colourIndexes };
}

/** Picks the default field to colour by. It prefers a field whose frequent values have high entropy and cover most points. */
export function bestColourField(names: readonly string[], valuesOf: (name: string) => readonly unknown[]): string {
  const score = (name: string) => {
    const values = valuesOf(name);
    const result = colouring(values);
    if (result.kind === 'numbers') return 0.1;
    return result.legend.reduce((sum, { count }) => sum - (count / values.length) * Math.log(count / values.length), 0) * (1 - result.others / values.length);
  };
  const [best] = names.map((name) => ({ name, fieldScore: score(name) })).sort((a, b) => b.fieldScore - a.fieldScore);
  return best && best.fieldScore > 0 ? best.name : '';
}
