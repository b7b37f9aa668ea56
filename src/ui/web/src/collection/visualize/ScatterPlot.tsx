// SPDX-License-Identifier: Apache-2.0
/** A canvas scatter plot. Drag to pan, and scroll or pinch to zoom. The arrow, `+` and `-` keys do the same. */
import { useCallback, useEffect, useRef, useState, type KeyboardEvent, type PointerEvent } from 'react';
import { useTheme } from '../../app/theme';
import { maxCategories, otherColour, scaleSteps } from './colours';

interface Props {
  /** The interleaved x and y coordinates of the points. */
  positions: Float32Array;
  /** The palette index of each point. */
  colours: Uint8Array;
  /** If set, points of all other colours are dimmed. */
  highlighted?: number;
  selected?: number;
  label: string;
  onHover: (point: number | undefined, x: number, y: number) => void;
  onSelect: (point: number | undefined, x: number, y: number) => void;
}

interface View { zoom: number; x: number; y: number }

const initialView: View = { zoom: 1, x: 0, y: 0 };
const margin = 24;
const hitRadius = 12;

export function ScatterPlot({ positions, colours, highlighted, selected, label, onHover, onSelect }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const theme = useTheme();
  const [view, setView] = useState(initialView);
  const [size, setSize] = useState({ width: 0, height: 0 });
  const [hovered, setHovered] = useState<number>();
  const pointers = useRef(new Map<number, { x: number; y: number }>());
  const dragDistance = useRef(0);
  const onScreen = useRef<Float32Array>(new Float32Array());

  useEffect(() => {
    const element = canvas.current;
    if (!element) return;
    const observer = new ResizeObserver(([entry]) => entry && setSize({ width: entry.contentRect.width, height: entry.contentRect.height }));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);

  useEffect(() => {
    const element = canvas.current;
    if (!element || size.width === 0) return;
    const frame = requestAnimationFrame(() => {
      onScreen.current = toScreen(positions, view, size);
      paint(element, onScreen.current, colours, size, { highlighted, selected, hovered });
    });
    return () => cancelAnimationFrame(frame);
  }, [positions, colours, view, size, highlighted, selected, hovered, theme]);

  const zoomAt = useCallback((factor: number, x: number, y: number) => setView((old) => {
    const zoom = Math.min(200, Math.max(0.5, old.zoom * factor));
    const appliedFactor = zoom / old.zoom;
    return { zoom, x: x - (x - old.x) * appliedFactor, y: y - (y - old.y) * appliedFactor };
  }), []);

  // React registers wheel listeners as passive, so only a native listener can stop the page from scrolling.
  useEffect(() => {
    const element = canvas.current;
    if (!element) return;
    const onWheel = (event: WheelEvent) => {
      event.preventDefault();
      zoomAt(Math.exp(-event.deltaY * (event.deltaMode === 1 ? 0.05 : 0.0015)), event.offsetX - element.clientWidth / 2, event.offsetY - element.clientHeight / 2);
    };
    element.addEventListener('wheel', onWheel, { passive: false });
    return () => element.removeEventListener('wheel', onWheel);
  }, [zoomAt]);

  const nearest = (x: number, y: number, radius = hitRadius): number | undefined => {
    let best = radius * radius;
    let nearestIndex: number | undefined;
    const screen = onScreen.current;
    for (let index = 0; index < screen.length; index += 2) {
      const distance = ((screen[index] as number) - x) ** 2 + ((screen[index + 1] as number) - y) ** 2;
      if (distance < best) [best, nearestIndex] = [distance, index / 2];
    }
    return nearestIndex;
  };

  const onPointerMove = (event: PointerEvent<HTMLCanvasElement>) => {
    const { offsetX: x, offsetY: y } = event.nativeEvent;
    const previous = pointers.current.get(event.pointerId);
    if (!previous) {
      const point = nearest(x, y);
      setHovered(point);
      onHover(point, x, y);
      return;
    }
    const [second] = [...pointers.current].filter(([id]) => id !== event.pointerId).map(([, pointer]) => pointer);
    if (second) {
      const factor = Math.hypot(x - second.x, y - second.y) / Math.max(1, Math.hypot(previous.x - second.x, previous.y - second.y));
      zoomAt(factor, second.x - size.width / 2, second.y - size.height / 2);
    } else setView((old) => ({ ...old, x: old.x + x - previous.x, y: old.y + y - previous.y }));
    dragDistance.current += Math.abs(x - previous.x) + Math.abs(y - previous.y);
    pointers.current.set(event.pointerId, { x, y });
  };
  const onPointerEnd = (event: PointerEvent<HTMLCanvasElement>) => {
    const wasDown = pointers.current.delete(event.pointerId);
    if (!wasDown || dragDistance.current > 5 || event.type !== 'pointerup') return;
    const { offsetX: x, offsetY: y } = event.nativeEvent;
    onSelect(nearest(x, y, event.pointerType === 'touch' ? hitRadius * 2 : hitRadius), x, y);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const shift = { ArrowLeft: [60, 0], ArrowRight: [-60, 0], ArrowUp: [0, 60], ArrowDown: [0, -60] }[event.key];
    if (shift) setView((old) => ({ ...old, x: old.x + (shift[0] as number), y: old.y + (shift[1] as number) }));
    else if (event.key === '+' || event.key === '=') zoomAt(1.3, 0, 0);
    else if (event.key === '-') zoomAt(1 / 1.3, 0, 0);
    else if (event.key === '0') setView(initialView);
    else if (event.key === 'Enter') onSelect(nearest(size.width / 2, size.height / 2, size.width), size.width / 2, size.height / 2);
    else return;
    event.preventDefault();
  };

  return (
    <>
      <canvas
        ref={canvas} className={hovered === undefined ? '' : 'on-point'} role="img" aria-label={label} tabIndex={0} onKeyDown={onKeyDown}
        onPointerDown={(event) => {
          event.currentTarget.setPointerCapture(event.pointerId);
          if (pointers.current.size === 0) dragDistance.current = 0;
          pointers.current.set(event.pointerId, { x: event.nativeEvent.offsetX, y: event.nativeEvent.offsetY });
          onHover(undefined, 0, 0);
        }}
        onPointerMove={onPointerMove} onPointerUp={onPointerEnd} onPointerCancel={onPointerEnd}
        onPointerLeave={() => { setHovered(undefined); onHover(undefined, 0, 0); }}
      />
      <div className="zoom">
        <button type="button" className="button small" aria-label="Zoom in" onClick={() => zoomAt(1.5, 0, 0)}>+</button>
        <button type="button" className="button small" aria-label="Zoom out" onClick={() => zoomAt(1 / 1.5, 0, 0)}>−</button>
        {view !== initialView && <button type="button" className="button small" onClick={() => setView(initialView)}>Reset view</button>}
      </div>
    </>
  );
}

/** Maps positions to canvas pixels. The bounds ignore outliers, which would otherwise squeeze the other points together. */
function toScreen(positions: Float32Array, view: View, { width, height }: { width: number; height: number }): Float32Array {
  const bounds = (offset: 0 | 1) => {
    const values = new Float32Array(positions.length / 2);
    for (let index = 0; index < values.length; index++) values[index] = positions[index * 2 + offset] as number;
    values.sort();
    const end = values.length - 1;
    const outliers = Math.floor(end * 0.002);
    return { middle: ((values[outliers] ?? 0) + (values[end - outliers] ?? 0)) / 2, span: (values[end - outliers] ?? 0) - (values[outliers] ?? 0) };
  };
  const xBounds = bounds(0);
  const yBounds = bounds(1);
  const scale = Math.min((width - 2 * margin) / (xBounds.span || 1), (height - 2 * margin) / (yBounds.span || 1)) * view.zoom;
  const screen = new Float32Array(positions.length);
  for (let index = 0; index < positions.length; index += 2) {
    screen[index] = ((positions[index] as number) - xBounds.middle) * scale + width / 2 + view.x;
    screen[index + 1] = ((positions[index + 1] as number) - yBounds.middle) * scale + height / 2 + view.y;
  }
  return screen;
}

/** Returns a step of the sequential scale, which runs from a faint accent to the text colour, so that high values stand out in both themes. */
export function scaleColour(step: number): string {
  const fraction = step / (scaleSteps - 1);
  if (fraction < 0.6) return `color-mix(in oklab, var(--accent) ${Math.round(35 + (fraction / 0.6) * 65)}%, var(--background))`;
  return `color-mix(in oklab, var(--text) ${Math.round(((fraction - 0.6) / 0.4) * 80)}%, var(--accent))`;
}

/** A canvas cannot use CSS variables, so a temporary element resolves them to colours. */
function resolvePalette(canvas: HTMLCanvasElement): string[] {
  const probe = document.createElement('i');
  canvas.parentElement?.append(probe);
  const names = [...Array.from({ length: maxCategories }, (_, index) => `var(--series-${index + 1})`), 'var(--text-soft)', ...Array.from({ length: scaleSteps }, (_, step) => scaleColour(step)), 'var(--text)', 'var(--background)'];
  const resolved = names.map((name) => {
    probe.style.color = name;
    return getComputedStyle(probe).color;
  });
  probe.remove();
  return resolved;
}

interface Highlights { highlighted?: number; selected?: number; hovered?: number }

function paint(canvas: HTMLCanvasElement, positions: Float32Array, colours: Uint8Array, { width, height }: { width: number; height: number }, { highlighted, selected, hovered }: Highlights): void {
  const context = canvas.getContext('2d');
  if (!context) return;
  const pixelRatio = window.devicePixelRatio;
  canvas.width = Math.round(width * pixelRatio);
  canvas.height = Math.round(height * pixelRatio);
  context.scale(pixelRatio, pixelRatio);
  const palette = resolvePalette(canvas);
  const count = positions.length / 2;
  const radius = count > 4000 ? 1.7 : count > 1000 ? 2.2 : 3.2;
  // Draw one path per colour, starting with the "others" category so that it lies underneath.
  const order = [otherColour, ...palette.keys()].filter((colour, index) => index === 0 || colour !== otherColour);
  for (const colour of order) {
    context.beginPath();
    for (let index = 0; index < count; index++) {
      if (colours[index] !== colour) continue;
      const x = positions[index * 2] as number;
      const y = positions[index * 2 + 1] as number;
      if (x < -5 || y < -5 || x > width + 5 || y > height + 5) continue;
      context.moveTo(x + radius, y);
      context.arc(x, y, radius, 0, 7);
    }
    context.fillStyle = palette[colour] as string;
    context.globalAlpha = highlighted !== undefined && highlighted !== colour ? 0.08 : colour === otherColour ? 0.3 : 0.8;
    context.fill();
  }
  context.globalAlpha = 1;
  for (const point of [hovered, selected]) {
    if (point === undefined || point >= count) continue;
    context.beginPath();
    context.arc(positions[point * 2] as number, positions[point * 2 + 1] as number, radius + 3, 0, 7);
    context.strokeStyle = palette.at(-2) as string;
    context.lineWidth = 2;
    context.stroke();
  }
}
