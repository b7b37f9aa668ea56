// SPDX-License-Identifier: Apache-2.0
import { useEffect, useMemo, useRef, useState } from 'react';
import { headersFor } from '../../api/client';
import { jsonText } from '../../api/json';
import { apiPrefix } from '../../api/prefix';
import { link, useParam } from '../../app/route';
import { Select } from '../../ui/Field';
import { count, exactNumber, many } from '../../ui/format';
import { Empty, Failed, Loading } from '../../ui/State';
import type { PartProps } from '../Collection';
import type { PayloadField } from '../fields';
import { FilterBar } from '../filter/FilterBar';
import { add, filterText, readFilter, sameValue } from '../filter/filter';
import { vectorKinds, vectorTitle, type VectorKind } from '../info';
import { PointPanel } from '../points/PointPanel';
import { readId } from '../points/point';
import { useFields } from '../useFields';
import { Canvas, scaleColour } from './ScatterPlot';
import { bestField, colouring, noColours, other, steps, type Colouring } from './colours';
import type { Order, PicturePoint, Report } from './messages';
import './visualize.css';

const sizes = [1000, 2000, 5000, 10_000];
const mostFields = 12;
const fewNumbers = 4_000_000;

/** Short fields: they colour the points, and stand beside the pointer. */
function shortFields(fields: readonly PayloadField[]): string[] {
  return fields
    .filter(({ type, name, size }) => type !== 'object' && type !== 'geo' && !name.includes('[]') && size <= 300)
    .sort((a, b) => b.share - a.share)
    .slice(0, mostFields)
    .map(({ name }) => name);
}

interface Drawn { points: PicturePoint[]; places: Float32Array }
interface Near { point: number; x: number; y: number }

export default function Picture({ collection, info }: PartProps) {
  const { fields, loading } = useFields(collection, info);
  const vectors = useMemo(() => vectorKinds(info), [info]);
  if (info.points_count === 0) return <Empty title="No points to visualize"><p className="soft">Once the collection has points, this tab projects their vectors to 2D with PCA and UMAP.</p></Empty>;
  if (vectors.length === 0) return <Empty title="This collection has no vectors">The “Points” tab shows the payloads.</Empty>;
  if (loading) return <Loading rows={12} />;
  return <Drawing collection={collection} fields={fields} vectors={vectors} />;
}

function Drawing({ collection, fields, vectors }: { collection: string; fields: readonly PayloadField[]; vectors: readonly VectorKind[] }) {
  const [filterParam, setFilterParam] = useParam('filter');
  const [using, setUsing] = useParam('vector', vectors[0]?.name);
  const [colourParam, setColour] = useParam('colour');
  const vector = vectors.find(({ name }) => name === using);
  const first = sizes.filter((size) => size <= 5000 && size * (vector?.size ?? 100) <= fewNumbers).at(-1) ?? 1000;
  const [limitParam, setLimit] = useParam('count', String(first));
  const [open, setOpen] = useParam('point');
  const filter = useMemo(() => readFilter(filterParam), [filterParam]);
  const names = useMemo(() => shortFields(fields), [fields]);
  const { drawn, progress, error, stop, again } = useDrawing({ collection, filter, using, limit: Math.min(10_000, Number(limitParam) || first), fields: names });

  const [only, setOnly] = useState<number>();
  const [hovered, setHovered] = useState<Near>();
  const [pinned, setPinned] = useState<Near>();
  const points = drawn?.points;
  useEffect(() => { setPinned(undefined); setOnly(undefined); }, [points]);
  const colour = useMemo(() => (colourParam !== '' ? colourParam : points ? bestField(names, (name) => points.map(({ payload }) => payload[name])) : ''), [colourParam, names, points]);
  const colours = useMemo((): Colouring => (points && colour !== '' && colour !== '-' ? colouring(points.map(({ payload }) => payload[colour])) : noColours(points?.length ?? 0)), [points, colour]);
  const shown = pinned ?? hovered;
  const point = shown && points?.[shown.point];
  const openId = readId(open);

  return (
    <div className={`with-panel ${openId === undefined ? '' : 'is-open'}`}>
      <div className="stack picture">
        <div className="toolbar">
          <FilterBar collection={collection} fields={fields} vectors={vectors.map(({ name }) => name)} filter={filter} onChange={(next) => setFilterParam(filterText(next))} />
          <div className="row">
            {vectors.length > 1 && <Select label="Vector" value={using} onChange={setUsing} options={vectors.map((one) => ({ value: one.name, title: vectorTitle(one) }))} />}
            <Select label="Sample size" value={limitParam} onChange={setLimit} options={sizes.map((size) => ({ value: String(size), title: `${exactNumber(size)} points` }))} />
            {progress ? <button type="button" className="button" onClick={stop}>Stop</button> : <button type="button" className="button" onClick={again}>Resample</button>}
          </div>
        </div>
        {error !== undefined && <Failed error={error} retry={again} />}
        <div className="picture-box">
          {drawn && points && points.length > 0 && (
            <Canvas
              places={drawn.places} colours={colours.places} only={only} chosen={pinned?.point} label={`${many(points.length, 'point')} projected to 2D${colour === '' ? '' : `, coloured by ${colour}`}`}
              onHover={(at, x, y) => setHovered(at === undefined ? undefined : { point: at, x, y })} onChoose={(at, x, y) => setPinned(at === undefined ? undefined : { point: at, x, y })}
            />
          )}
          {points?.length === 0 && <Empty title="No points match the filter" />}
          {progress && (
            <div className="picture-progress" role="status">
              <span>{progress.words}</span>
              <progress value={progress.share} max={1} aria-label={progress.words} />
            </div>
          )}
          {shown && point && (
            <Card
              point={point} at={shown} isPinned={pinned !== undefined} names={names} similar={link(['collections', collection, 'search'], { q: jsonText({ query: point.id, using: using === '' ? undefined : using, limit: 10, with_payload: true }) })}
              onFilter={(name, value) => { const condition = sameValue(name, value); if (condition) setFilterParam(filterText(add(filter ?? {}, condition))); }}
              onOpen={() => setOpen(String(point.id))} onClose={() => setPinned(undefined)}
            />
          )}
        </div>
        {points && points.length > 0 && (
          <div className="legend">
            <label className="row small soft">Colour by <Select value={colour} onChange={setColour} options={[...names.map((name) => ({ value: name, title: name })), { value: '-', title: 'none' }]} /></label>
            <Legend colours={colours} only={only} onOnly={setOnly} />
          </div>
        )}
      </div>
      {openId !== undefined && <PointPanel key={open} collection={collection} id={openId} onClose={() => setOpen('')} />}
    </div>
  );
}

function useDrawing(wanted: Pick<Order, 'collection' | 'filter' | 'using' | 'limit' | 'fields'>) {
  const [drawn, setDrawn] = useState<Drawn>();
  const [progress, setProgress] = useState<{ words: string; share: number }>();
  const [error, setError] = useState<Error>();
  const [turn, setTurn] = useState(0);
  const running = useRef<Worker>(undefined);
  const text = jsonText(wanted);
  const latest = useRef(wanted);
  latest.current = wanted;
  useEffect(() => {
    const worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
    running.current = worker;
    setError(undefined);
    setProgress({ words: 'Starting', share: 0 });
    worker.onerror = (event) => {
      setError(new Error(event.message || 'This browser cannot compute the projection.'));
      setProgress(undefined);
    };
    worker.onmessage = ({ data }: MessageEvent<Report>) => {
      if (data.what === 'progress') setProgress(data);
      else if (data.what === 'points') setDrawn(data);
      else if (data.what === 'places') {
        setDrawn((old) => old && { ...old, places: data.places });
        setProgress({ words: 'Running UMAP', share: data.share });
      } else {
        setProgress(undefined);
        if (data.what === 'failed') setError(new Error(data.message));
        worker.terminate();
      }
    };
    const order: Order = { ...latest.current, base: location.origin + apiPrefix, headers: headersFor({ method: 'POST', path: '', body: {} }) };
    worker.postMessage(order);
    return () => worker.terminate();
  }, [text, turn]);
  return {
    drawn, progress, error,
    stop: () => {
      running.current?.terminate();
      setProgress(undefined);
    },
    again: () => setTurn((old) => old + 1),
  };
}

interface CardProps {
  point: PicturePoint;
  at: Near;
  isPinned: boolean;
  names: readonly string[];
  similar: string;
  onFilter: (name: string, value: unknown) => void;
  onOpen: () => void;
  onClose: () => void;
}

const rowsOfHover = 7;

/** The payload beside the pointer, and with a click to stay. */
function Card({ point, at, isPinned, names, similar, onFilter, onOpen, onClose }: CardProps) {
  const box = useRef<HTMLDivElement>(null);
  const rows = names.filter((name) => point.payload[name] != null && point.payload[name] !== '').slice(0, isPinned ? undefined : rowsOfHover);
  useEffect(() => {
    const card = box.current;
    const around = card?.parentElement;
    if (!card || !around) return;
    const left = at.x + 14 + card.offsetWidth > around.clientWidth ? at.x - 14 - card.offsetWidth : at.x + 14;
    card.style.left = `${Math.max(4, left)}px`;
    card.style.top = `${Math.max(4, Math.min(at.y - 10, around.clientHeight - card.offsetHeight - 4))}px`;
  });
  return (
    <div ref={box} className={`card ${isPinned ? 'pinned' : ''}`} role={isPinned ? 'dialog' : 'tooltip'} aria-label={`Point ${point.id}`}>
      <table>
        <tbody>
          {rows.map((name) => {
            const value = point.payload[name];
            const text = Array.isArray(value) ? value.join(', ') : String(value);
            return (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td>{isPinned && !Array.isArray(value) && !text.endsWith('…') ? <button type="button" title="Filter by this value" onClick={() => onFilter(name, value)}>{text}</button> : text}</td>
              </tr>
            );
          })}
          {rows.length === 0 && <tr><td className="soft">Point {String(point.id)} has no payload.</td></tr>}
        </tbody>
      </table>
      {isPinned && (
        <div className="row">
          <a className="button small" href={similar}>Find similar</a>
          <button type="button" className="button small" onClick={onOpen}>Details</button>
          <button type="button" className="button small plain" onClick={onClose}>Close</button>
        </div>
      )}
    </div>
  );
}

function Legend({ colours, only, onOnly }: { colours: Colouring; only: number | undefined; onOnly: (place: number | undefined) => void }) {
  if (colours.kind === 'numbers') {
    const mix = Array.from({ length: steps }, (_, step) => scaleColour(step)).join(', ');
    return (
      <span className="scale small number">
        {count(colours.from)} <i style={{ background: `linear-gradient(90deg, ${mix})` }} /> {count(colours.to)} <span className="soft">median {count(colours.middle)}</span>
      </span>
    );
  }
  const entries = [...colours.legend.map(({ value, count: points }, place) => ({ value, points, place })), ...(colours.legend.length > 0 && colours.others > 0 ? [{ value: 'others', points: colours.others, place: other }] : [])];
  return entries.map(({ value, points, place }) => (
    <button key={place} type="button" aria-pressed={only === place} title="Highlight these points" onClick={() => onOnly(only === place ? undefined : place)}>
      <i style={{ background: place === other ? 'var(--text-soft)' : `var(--series-${place + 1})` }} />
      {value} <span className="soft number">{count(points)}</span>
    </button>
  ));
}
