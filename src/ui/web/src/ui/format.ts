// SPDX-License-Identifier: Apache-2.0
/** Formats numbers for display. The components in `Quantity.tsx` add the exact value as a tooltip. */
const exact = new Intl.NumberFormat('en-GB', { maximumFractionDigits: 6 });

/** Formats a count, such as "1,234", "63.7 k" or "1.2 M". Values below 10,000 are not rounded. */
export function count(value: number): string {
  if (Math.abs(value) < 10_000) return exact.format(value);
  for (const [unit, size] of [['G', 1e9], ['M', 1e6], ['k', 1e3]] as const) {
    if (Math.abs(value) >= size) return `${formatShort(value / size)} ${unit}`;
  }
  return exact.format(value);
}

/** Formats a size, such as "812 B" or "3.4 GiB". */
export function bytes(value: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let size = value;
  let unit = 0;
  while (Math.abs(size) >= 1024 && unit < units.length - 1) {
    size /= 1024;
    unit++;
  }
  return `${unit === 0 ? exact.format(size) : formatShort(size)} ${units[unit]}`;
}

/** Formats a duration, such as "400 µs", "12 ms", "3.1 s" or "4 min". */
export function duration(seconds: number): string {
  if (seconds < 0.001) return `${formatShort(seconds * 1e6)} µs`;
  if (seconds < 1) return `${formatShort(seconds * 1e3)} ms`;
  if (seconds < 120) return `${formatShort(seconds)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86_400)} days`;
}

/** Formats a relative time, or the date if the time is more than 30 days ago. */
export function ago(time: Date, now = new Date()): string {
  const seconds = (now.getTime() - time.getTime()) / 1000;
  if (Number.isNaN(seconds)) return '–';
  if (seconds < 5) return 'now';
  if (seconds > 30 * 86_400) return time.toISOString().slice(0, 10);
  return `${duration(Math.max(1, Math.round(seconds)))} ago`;
}

export function exactNumber(value: number): string {
  return exact.format(value);
}

function formatShort(value: number): string {
  return Math.abs(value) >= 100 ? Math.round(value).toString() : value.toPrecision(2 + (Math.abs(value) >= 10 ? 1 : 0)).replace(/\.0+$/, '');
}

/** `pluralize(3, 'shard')` returns "3 shards". */
export function pluralize(value: number, singular: string, plural = `${singular}s`): string {
  return `${count(value)} ${value === 1 ? singular : plural}`;
}
