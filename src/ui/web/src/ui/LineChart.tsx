// SPDX-License-Identifier: Apache-2.0
/** A time series chart. Charts with the same `group` share a synchronized cursor. */
import { useEffect, useMemo, useRef, useState } from 'react';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { useTheme } from '../app/theme';

export interface Line {
  title: string;
  values: (number | null)[];
  /** A CSS variable from `tokens.css`, such as `--series-1`. */
  colour: string;
}

interface Props {
  title: string;
  /** Unix times in seconds. */
  times: number[];
  lines: readonly Line[];
  format: (value: number) => string;
  from: number;
  to: number;
  group: string;
  /** Places the y-axis ticks at powers of two. */
  isBytes?: boolean;
}

const height = 150;
const byteSteps = Array.from({ length: 50 }, (_, power) => 2 ** power);

export function LineChart({ title, times, lines, format, from, to, group, isBytes }: Props) {
  const container = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot>(null);
  const theme = useTheme();
  const [hovered, setHovered] = useState<number | null>(null);
  const latest = useRef({ format, from, to });
  latest.current = { format, from, to };
  const names = lines.map((line) => line.title).join();
  const colours = lines.map((line) => line.colour).join();
  const data = useMemo(() => [times, ...lines.map((line) => line.values)] as uPlot.AlignedData, [times, lines]);
  const latestData = useRef(data);
  latestData.current = data;

  useEffect(() => {
    const element = container.current;
    if (!element) return;
    const style = getComputedStyle(document.documentElement);
    const colour = (name: string) => style.getPropertyValue(name).trim();
    const axis = { stroke: colour('--text-soft'), font: `11px ${colour('--sans')}`, ticks: { show: false }, border: { show: false } };
    const plot = new uPlot(
      {
        width: element.clientWidth, height, padding: [8, 28, 0, 0] /* The right padding fits the last time label, which is centred on its tick. */,
        legend: { show: false },
        cursor: { sync: { key: group }, drag: { x: false, y: false }, y: false, points: { size: 6 } },
        scales: {
          x: { time: true, range: () => [latest.current.from, latest.current.to] },
          y: { range: (_, __, high) => [0, high > 0 ? high * 1.1 : 1] },
        },
        axes: [
          { ...axis, grid: { show: false }, size: 24, space: 70, values: (_, ticks) => ticks.map((index) => formatTime(index, latest.current.to - latest.current.from)) },
          {
            ...axis, grid: { stroke: colour('--line'), width: 1 }, size: 58, gap: 6, space: 36,
            ...(isBytes ? { incrs: byteSteps } : {}),
            values: (self, ticks) => ticks.map((tick) => (self.data[0].length > 0 ? latest.current.format(tick) : '')),
          },
        ],
        series: [
          {},
          ...names.split(',').map((label, index) => ({
            label, stroke: colour(colours.split(',')[index] as string), width: 1.5, points: { show: false }, spanGaps: false,
          })),
        ],
        hooks: { setCursor: [(self) => setHovered(self.cursor.idx ?? null)] },
      },
      latestData.current,
      element,
    );
    chart.current = plot;
    const observer = new ResizeObserver(() => plot.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      plot.destroy();
    };
  }, [names, colours, group, isBytes, theme]);

  useEffect(() => chart.current?.setData(data), [data, from, to]);

  const index = hovered !== null && hovered < times.length ? hovered : times.length - 1;
  return (
    <figure className="chart">
      <figcaption>
        <h3>{title}</h3>
        <span className="chart-values">
          {lines.map((line) => {
            const value = line.values[index];
            return (
              <span key={line.title}>
                <i style={{ background: `var(${line.colour})` }} />
                {line.title} <b className="number">{value == null ? '–' : format(value)}</b>
              </span>
            );
          })}
          {hovered !== null && times[index] !== undefined && <span className="soft number">{formatTime(times[index], 0)}</span>}
        </span>
      </figcaption>
      <div ref={container} className="chart-box" role="img" aria-label={`${title}: ${lines.map((line) => `${line.title} ${latestValue(line, format)}`).join(', ')}`} />
    </figure>
  );
}

function latestValue(line: Line, format: (value: number) => string): string {
  const value = line.values.at(-1);
  return value == null ? 'unknown' : format(value);
}

function formatTime(at: number, span: number): string {
  const showsSeconds = span === 0 || span <= 600;
  return new Date(at * 1000).toLocaleTimeString('en-GB', { hour: '2-digit', minute: '2-digit', ...(showsSeconds ? { second: '2-digit' } : {}) });
}
