// SPDX-License-Identifier: Apache-2.0
import { ago, bytes, count, duration, exactNumber } from './format';

interface Props { value: number | null | undefined }

const missing = <span className="soft">–</span>;

export function Count({ value }: Props) {
  if (value == null) return missing;
  return <span className="number" title={exactNumber(value)}>{count(value)}</span>;
}

export function Bytes({ value }: Props) {
  if (value == null) return missing;
  return <span className="number" title={`${exactNumber(value)} bytes`}>{bytes(value)}</span>;
}

export function Duration({ value }: Props) {
  if (value == null) return missing;
  return <span className="number" title={`${exactNumber(value)} s`}>{duration(value)}</span>;
}

/** Shows a server timestamp as a relative time. A timestamp without a time zone is read as UTC. */
export function Time({ value }: { value: string | null | undefined }) {
  if (!value) return missing;
  const time = new Date(/[zZ]|[+-]\d\d:?\d\d$/.test(value) ? value : `${value}Z`);
  return <time className="number" dateTime={value} title={time.toLocaleString()}>{ago(time)}</time>;
}
