// SPDX-License-Identifier: Apache-2.0
/** Points on a canvas: drag to move, wheel or two fingers to zoom, the same by keys. */
import { useCallback, useEffect, useRef, useState, type KeyboardEvent, type PointerEvent } from 'react';
import { useTheme } from '../../app/theme';
import { categories, other, steps } from './colours';

interface Props {
  /** x and y of each point, one after the other. */
  places: Float32Array;
  /** A place in the list of colours for each. */
  colours: Uint8Array;
  /** Only this colour is bright. */
  only?: number;
  chosen?: number;
  label: string;
  onHover: (point: number | undefined, x: number, y: number) => void;
  onChoose: (point: number | undefined, x: number, y: number) => void;
}

interface View { zoom: number; x: number; y: number }

const start: View = { zoom: 1, x: 0, y: 0 };
const margin = 24;
const reach = 12;

export function Canvas({ places, colours, only, chosen, label, onHover, onChoose }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const theme = useTheme();
  const [view, setView] = useState(start);
  const [size, setSize] = useState({ width: 0, height: 0 });
  const [hovered, setHovered] = useState<number>();
  const fingers = useRef(new Map<number, { x: number; y: number }>());
  const moved = useRef(0);
  const onScreen = useRef<Float32Array>(new Float32Array());

  useEffect(() => {
    const shown = canvas.current;
    if (!shown) return;
    const watch = new ResizeObserver(([entry]) => entry && setSize({ width: entry.contentRect.width, height: entry.contentRect.height }));
    watch.observe(shown);
    return () => watch.disconnect();
  }, []);

  useEffect(() => {
    const shown = canvas.current;
    if (!shown || size.width === 0) return;
    const frame = requestAnimationFrame(() => {
      onScreen.current = projected(places, view, size);
      paint(shown, onScreen.current, colours, size, { only, chosen, hovered });
    });
    return () => cancelAnimationFrame(frame);
  }, [places, colours, view, size, only, chosen, hovered, theme]);

  const zoomAt = useCallback((factor: number, x: number, y: number) => setView((old) => {
    const zoom = Math.min(200, Math.max(0.5, old.zoom * factor));
    const real = zoom / old.zoom;
    return { zoom, x: x - (x - old.x) * real, y: y - (y - old.y) * real };
  }), []);

  // React listens to the wheel passively, which cannot keep the page from scrolling.
  useEffect(() => {
    const shown = canvas.current;
    if (!shown) return;
    const turn = (event: WheelEvent) => {
      event.preventDefault();
      zoomAt(Math.exp(-event.deltaY * (event.deltaMode === 1 ? 0.05 : 0.0015)), event.offsetX - shown.clientWidth / 2, event.offsetY - shown.clientHeight / 2);
    };
    shown.addEventListener('wheel', turn, { passive: false });
    return () => shown.removeEventListener('wheel', turn);
  }, [zoomAt]);

  const nearest = (x: number, y: number, within = reach): number | undefined => {
    let best = within * within;
    let found: number | undefined;
    const all = onScreen.current;
    for (let at = 0; at < all.length; at += 2) {
      const distance = ((all[at] as number) - x) ** 2 + ((all[at + 1] as number) - y) ** 2;
      if (distance < best) [best, found] = [distance, at / 2];
    }
    return found;
  };

  const onPointerMove = (event: PointerEvent<HTMLCanvasElement>) => {
    const { offsetX: x, offsetY: y } = event.nativeEvent;
    const before = fingers.current.get(event.pointerId);
    if (!before) {
      const point = nearest(x, y);
      setHovered(point);
      onHover(point, x, y);
      return;
    }
    const [second] = [...fingers.current].filter(([id]) => id !== event.pointerId).map(([, finger]) => finger);
    if (second) {
      const factor = Math.hypot(x - second.x, y - second.y) / Math.max(1, Math.hypot(before.x - second.x, before.y - second.y));
      zoomAt(factor, second.x - size.width / 2, second.y - size.height / 2);
    } else setView((old) => ({ ...old, x: old.x + x - before.x, y: old.y + y - before.y }));
    moved.current += Math.abs(x - before.x) + Math.abs(y - before.y);
    fingers.current.set(event.pointerId, { x, y });
  };
  const lift = (event: PointerEvent<HTMLCanvasElement>) => {
    const wasDown = fingers.current.delete(event.pointerId);
    if (!wasDown || moved.current > 5 || event.type !== 'pointerup') return;
    const { offsetX: x, offsetY: y } = event.nativeEvent;
    onChoose(nearest(x, y, event.pointerType === 'touch' ? reach * 2 : reach), x, y);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const shift = { ArrowLeft: [60, 0], ArrowRight: [-60, 0], ArrowUp: [0, 60], ArrowDown: [0, -60] }[event.key];
    if (shift) setView((old) => ({ ...old, x: old.x + (shift[0] as number), y: old.y + (shift[1] as number) }));
    else if (event.key === '+' || event.key === '=') zoomAt(1.3, 0, 0);
    else if (event.key === '-') zoomAt(1 / 1.3, 0, 0);
    else if (event.key === '0') setView(start);
    else if (event.key === 'Enter') onChoose(nearest(size.width / 2, size.height / 2, size.width), size.width / 2, size.height / 2);
    else return;
    event.preventDefault();
  };

  return (
    <>
      <canvas
        ref={canvas} className={hovered === undefined ? '' : 'on-point'} role="img" aria-label={label} tabIndex={0} onKeyDown={onKeyDown}
        onPointerDown={(event) => {
          event.currentTarget.setPointerCapture(event.pointerId);
          if (fingers.current.size === 0) moved.current = 0;
          fingers.current.set(event.pointerId, { x: event.nativeEvent.offsetX, y: event.nativeEvent.offsetY });
          onHover(undefined, 0, 0);
        }}
        onPointerMove={onPointerMove} onPointerUp={lift} onPointerCancel={lift}
        onPointerLeave={() => { setHovered(undefined); onHover(undefined, 0, 0); }}
      />
      <div className="zoom">
        <button type="button" className="button small" aria-label="Zoom in" onClick={() => zoomAt(1.5, 0, 0)}>+</button>
        <button type="button" className="button small" aria-label="Zoom out" onClick={() => zoomAt(1 / 1.5, 0, 0)}>−</button>
        {view !== start && <button type="button" className="button small" onClick={() => setView(start)}>Reset view</button>}
      </div>
    </>
  );
}

/** Where each point stands on the canvas. A few points far off do not make all others small. */
function projected(places: Float32Array, view: View, { width, height }: { width: number; height: number }): Float32Array {
  const bounds = (offset: 0 | 1) => {
    const values = new Float32Array(places.length / 2);
    for (let at = 0; at < values.length; at++) values[at] = places[at * 2 + offset] as number;
    values.sort();
    const end = values.length - 1;
    const cut = Math.floor(end * 0.002);
    return { middle: ((values[cut] ?? 0) + (values[end - cut] ?? 0)) / 2, span: (values[end - cut] ?? 0) - (values[cut] ?? 0) };
  };
  const across = bounds(0);
  const down = bounds(1);
  const scale = Math.min((width - 2 * margin) / (across.span || 1), (height - 2 * margin) / (down.span || 1)) * view.zoom;
  const found = new Float32Array(places.length);
  for (let at = 0; at < places.length; at += 2) {
    found[at] = ((places[at] as number) - across.middle) * scale + width / 2 + view.x;
    found[at + 1] = ((places[at + 1] as number) - down.middle) * scale + height / 2 + view.y;
  }
  return found;
}

/** From faint by the accent to the colour of text, so that the highest values stand out in light and dark. */
export function scaleColour(step: number): string {
  const share = step / (steps - 1);
  if (share < 0.6) return `color-mix(in oklab, var(--accent) ${Math.round(35 + (share / 0.6) * 65)}%, var(--back))`;
  return `color-mix(in oklab, var(--text) ${Math.round(((share - 0.6) / 0.4) * 80)}%, var(--accent))`;
}

/** A canvas knows no variables: an element that is not shown works the colours out. */
function colourList(canvas: HTMLCanvasElement): string[] {
  const probe = document.createElement('i');
  canvas.parentElement?.append(probe);
  const names = [...Array.from({ length: categories }, (_, place) => `var(--series-${place + 1})`), 'var(--text-soft)', ...Array.from({ length: steps }, (_, step) => scaleColour(step)), 'var(--text)', 'var(--back)'];
  const found = names.map((name) => {
    probe.style.color = name;
    return getComputedStyle(probe).color;
  });
  probe.remove();
  return found;
}

interface Marks { only?: number; chosen?: number; hovered?: number }

function paint(canvas: HTMLCanvasElement, places: Float32Array, colours: Uint8Array, { width, height }: { width: number; height: number }, { only, chosen, hovered }: Marks): void {
  const pen = canvas.getContext('2d');
  if (!pen) return;
  const density = window.devicePixelRatio;
  canvas.width = Math.round(width * density);
  canvas.height = Math.round(height * density);
  pen.scale(density, density);
  const list = colourList(canvas);
  const count = places.length / 2;
  const radius = count > 4000 ? 1.7 : count > 1000 ? 2.2 : 3.2;
  // Colour by colour; what has none lies below.
  const order = [other, ...list.keys()].filter((colour, place) => place === 0 || colour !== other);
  for (const colour of order) {
    pen.beginPath();
    for (let at = 0; at < count; at++) {
      if (colours[at] !== colour) continue;
      const x = places[at * 2] as number;
      const y = places[at * 2 + 1] as number;
      if (x < -5 || y < -5 || x > width + 5 || y > height + 5) continue;
      pen.moveTo(x + radius, y);
      pen.arc(x, y, radius, 0, 7);
    }
    pen.fillStyle = list[colour] as string;
    pen.globalAlpha = only !== undefined && only !== colour ? 0.08 : colour === other ? 0.3 : 0.8;
    pen.fill();
  }
  pen.globalAlpha = 1;
  for (const point of [hovered, chosen]) {
    if (point === undefined || point >= count) continue;
    pen.beginPath();
    pen.arc(places[point * 2] as number, places[point * 2 + 1] as number, radius + 3, 0, 7);
    pen.strokeStyle = list.at(-2) as string;
    pen.lineWidth = 2;
    pen.stroke();
  }
}
