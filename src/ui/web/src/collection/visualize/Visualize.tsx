// SPDX-License-Identifier: Apache-2.0
import { useEffect, useMemo, useRef, useState } from 'react';
import { headersFor } from '../../api/client';
import { jsonText } from '../../api/json';
import { apiPrefix } from '../../api/prefix';
import { link, useParam } from '../../app/route';
import { Select } from '../../ui/Field';
import { count, exactNumber, pluralize } from '../../ui/format';
import { Empty, Failed, Loading } from '../../ui/State';
import type { TabProps } from '../Collection';
import type { PayloadField } from '../fields';
import { FilterBar } from '../filter/FilterBar';
import { addCondition, filterText, parseFilter, equalityCondition } from '../filter/filter';
import { vectorKinds, vectorTitle, type VectorKind } from '../info';
import { PointPanel } from '../points/PointPanel';
import { parsePointId } from '../points/point';
import { useFields } from '../useFields';
import { ScatterPlot, scaleColour } from './ScatterPlot';
import { bestColourField, colouring, noColours, otherColour, scaleSteps, type Colouring } from './colours';
import type { ProjectionJob, ProjectedPoint, WorkerMessage } from './messages';
import './visualize.css';

const sampleSizes = [1000, 2000, 5000, 10_000];
const maxFields = 12;
const maxDefaultValues = 4_000_000;

/** Picks the payload fields that are short enough for colouring points and for the tooltip. */
function shortFields(fields: readonly PayloadField[]): string[] {
  return fields
    .filter(({ type, name, size }) => type !== 'object' && type !== 'geo' && !name.includes('[]') && size <= 300)
    .sort((a, b) => b.coverage - a.coverage)
    .slice(0, maxFields)
    .map(({ name }) => name);
}

interface Projection { points: ProjectedPoint[]; positions: Float32Array }
interface PointerTarget { point: number; x: number; y: number }

export default function Visualize({ collection, info }: TabProps) {
  const { fields, loading } = useFields(collection, info);
  const vectors = useMemo(() => vectorKinds(info), [info]);
  if (info.points_count === 0) return <Empty title="No points to visualize"><p className="soft">Once the collection has points, this tab projects their vectors to 2D with PCA and UMAP.</p></Empty>;
  if (vectors.length === 0) return <Empty title="This collection has no vectors">The “Points” tab shows the payloads.</Empty>;
  if (loading) return <Loading rows={12} />;
  return <ProjectionView collection={collection} fields={fields} vectors={vectors} />;
}

function ProjectionView({ collection, fields, vectors }: { collection: string; fields: readonly PayloadField[]; vectors: readonly VectorKind[] }) {
  const [filterParam, setFilterParam] = useParam('filter');
  const [using, setUsing] = useParam('vector', vectors[0]?.name);
  const [colourParam, setColour] = useParam('colour');
  const vector = vectors.find(({ name }) => name === using);
  const defaultLimit = sampleSizes.filter((size) => size <= 5000 && size * (vector?.size ?? 100) <= maxDefaultValues).at(-1) ?? 1000;
  const [limitParam, setLimit] = useParam('count', String(defaultLimit));
  const [pointParam, setPointParam] = useParam('point');
  const filter = useMemo(() => parseFilter(filterParam), [filterParam]);
  const names = useMemo(() => shortFields(fields), [fields]);
  const { projection, progress, error, stop, resample } = useProjection({ collection, filter, using, limit: Math.min(10_000, Number(limitParam) || defaultLimit), fields: names });

  const [highlighted, setHighlighted] = useState<number>();
  const [hovered, setHovered] = useState<PointerTarget>();
  const [pinned, setPinned] = useState<PointerTarget>();
  const points = projection?.points;
  useEffect(() => { setPinned(undefined); setHighlighted(undefined); }, [points]);
  const colour = useMemo(() => (colourParam !== '' ? colourParam : points ? bestColourField(names, (name) => points.map(({ payload }) => payload[name])) : ''), [colourParam, names, points]);
  const colours = useMemo((): Colouring => (points && colour !== '' && colour !== '-' ? colouring(points.map(({ payload }) => payload[colour])) : noColours(points?.length ?? 0)), [points, colour]);
  const target = pinned ?? hovered;
  const point = target && points?.[target.point];
  const openId = parsePointId(pointParam);

  return (
    <div className={`with-panel ${openId === undefined ? '' : 'is-open'}`}>
      <div className="stack visualize">
        <div className="toolbar">
          <FilterBar collection={collection} fields={fields} vectors={vectors.map(({ name }) => name)} filter={filter} onChange={(next) => setFilterParam(filterText(next))} />
          <div className="row">
            {vectors.length > 1 && <Select label="Vector" value={using} onChange={setUsing} options={vectors.map((option) => ({ value: option.name, title: vectorTitle(option) }))} />}
            <Select label="Sample size" value={limitParam} onChange={setLimit} options={sampleSizes.map((size) => ({ value: String(size), title: `${exactNumber(size)} points` }))} />
            {progress ? <button type="button" className="button" onClick={stop}>Stop</button> : <button type="button" className="button" onClick={resample}>Resample</button>}
          </div>
        </div>
        {error !== undefined && <Failed error={error} retry={resample} />}
        <div className="plot-box">
          {projection && points && points.length > 0 && (
            <ScatterPlot
              positions={projection.positions} colours={colours.colourIndexes} highlighted={highlighted} selected={pinned?.point} label={`${pluralize(points.length, 'point')} projected to 2D${colour === '' ? '' : `, coloured by ${colour}`}`}
              onHover={(index, x, y) => setHovered(index === undefined ? undefined : { point: index, x, y })} onSelect={(index, x, y) => setPinned(index === undefined ? undefined : { point: index, x, y })}
            />
          )}
          {points?.length === 0 && <Empty title="No points match the filter" />}
          {progress && (
            <div className="plot-progress" role="status">
              <span>{progress.label}</span>
              <progress value={progress.fraction} max={1} aria-label={progress.label} />
            </div>
          )}
          {target && point && (
            <PointCard
              point={point} target={target} isPinned={pinned !== undefined} names={names} similarHref={link(['collections', collection, 'search'], { q: jsonText({ query: point.id, using: using === '' ? undefined : using, limit: 10, with_payload: true }) })}
              onFilter={(name, value) => { const condition = equalityCondition(name, value); if (condition) setFilterParam(filterText(addCondition(filter ?? {}, condition))); }}
              onOpen={() => setPointParam(String(point.id))} onClose={() => setPinned(undefined)}
            />
          )}
        </div>
        {points && points.length > 0 && (
          <div className="legend">
            <label className="row small soft">Colour by <Select value={colour} onChange={setColour} options={[...names.map((name) => ({ value: name, title: name })), { value: '-', title: 'none' }]} /></label>
            <Legend colours={colours} highlighted={highlighted} onHighlight={setHighlighted} />
          </div>
        )}
      </div>
      {openId !== undefined && <PointPanel key={pointParam} collection={collection} id={openId} onClose={() => setPointParam('')} />}
    </div>
  );
}

function useProjection(params: Pick<ProjectionJob, 'collection' | 'filter' | 'using' | 'limit' | 'fields'>) {
  const [projection, setProjection] = useState<Projection>();
  const [progress, setProgress] = useState<{ label: string; fraction: number }>();
  const [error, setError] = useState<Error>();
  const [generation, setGeneration] = useState(0);
  const workerRef = useRef<Worker>(undefined);
  const paramsKey = jsonText(params);
  const latest = useRef(params);
  latest.current = params;
  useEffect(() => {
    const worker = new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
    workerRef.current = worker;
    setError(undefined);
    setProgress({ label: 'Starting', fraction: 0 });
    worker.onerror = (event) => {
      setError(new Error(event.message || 'This browser cannot compute the projection.'));
      setProgress(undefined);
    };
    worker.onmessage = ({ data }: MessageEvent<WorkerMessage>) => {
      if (data.kind === 'progress') setProgress(data);
      else if (data.kind === 'points') setProjection(data);
      else if (data.kind === 'positions') {
        setProjection((old) => old && { ...old, positions: data.positions });
        setProgress({ label: 'Running UMAP', fraction: data.fraction });
      } else {
        setProgress(undefined);
        if (data.kind === 'failed') setError(new Error(data.message));
        worker.terminate();
      }
    };
    const job: ProjectionJob = { ...latest.current, base: location.origin + apiPrefix, headers: headersFor({ method: 'POST', path: '', body: {} }) };
    worker.postMessage(job);
    return () => worker.terminate();
  }, [paramsKey, generation]);
  return {
    projection, progress, error,
    stop: () => {
      workerRef.current?.terminate();
      setProgress(undefined);
    },
    resample: () => setGeneration((old) => old + 1),
  };
}

interface PointCardProps {
  point: ProjectedPoint;
  target: PointerTarget;
  isPinned: boolean;
  names: readonly string[];
  similarHref: string;
  onFilter: (name: string, value: unknown) => void;
  onOpen: () => void;
  onClose: () => void;
}

const maxHoverRows = 7;

/** Shows the payload of a point next to the pointer. A click pins the card. */
function PointCard({ point, target, isPinned, names, similarHref, onFilter, onOpen, onClose }: PointCardProps) {
  const box = useRef<HTMLDivElement>(null);
  const rows = names.filter((name) => point.payload[name] != null && point.payload[name] !== '').slice(0, isPinned ? undefined : maxHoverRows);
  useEffect(() => {
    const card = box.current;
    const container = card?.parentElement;
    if (!card || !container) return;
    const left = target.x + 14 + card.offsetWidth > container.clientWidth ? target.x - 14 - card.offsetWidth : target.x + 14;
    card.style.left = `${Math.max(4, left)}px`;
    card.style.top = `${Math.max(4, Math.min(target.y - 10, container.clientHeight - card.offsetHeight - 4))}px`;
  });
  return (
    <div ref={box} className={`card ${isPinned ? 'pinned' : ''}`} role={isPinned ? 'dialog' : 'tooltip'} aria-label={`Point ${point.id}`}>
      <table>
        <tbody>
          {rows.map((name) => {
            const value = point.payload[name];
            const paramsKey = Array.isArray(value) ? value.join(', ') : String(value);
            return (
              <tr key={name}>
                <th scope="row">{name}</th>
                <td>{isPinned && !Array.isArray(value) && !paramsKey.endsWith('…') ? <button type="button" title="Filter by this value" onClick={() => onFilter(name, value)}>{paramsKey}</button> : paramsKey}</td>
              </tr>
            );
          })}
          {rows.length === 0 && <tr><td className="soft">Point {String(point.id)} has no payload.</td></tr>}
        </tbody>
      </table>
      {isPinned && (
        <div className="row">
          <a className="button small" href={similarHref}>Find similar</a>
          <button type="button" className="button small" onClick={onOpen}>Details</button>
          <button type="button" className="button small plain" onClick={onClose}>Close</button>
        </div>
      )}
    </div>
  );
}

function Legend({ colours, highlighted, onHighlight }: { colours: Colouring; highlighted: number | undefined; onHighlight: (colourIndex: number | undefined) => void }) {
  if (colours.kind === 'numbers') {
    const gradient = Array.from({ length: scaleSteps }, (_, step) => scaleColour(step)).join(', ');
    return (
      <span className="scale small number">
        {count(colours.from)} <i style={{ background: `linear-gradient(90deg, ${gradient})` }} /> {count(colours.to)} <span className="soft">median {count(colours.median)}</span>
      </span>
    );
  }
  const entries = [...colours.legend.map(({ value, count: points }, colourIndex) => ({ value, points, colourIndex })), ...(colours.legend.length > 0 && colours.others > 0 ? [{ value: 'others', points: colours.others, colourIndex: otherColour }] : [])];
  return entries.map(({ value, points, colourIndex }) => (
    <button key={colourIndex} type="button" aria-pressed={highlighted === colourIndex} title="Highlight these points" onClick={() => onHighlight(highlighted === colourIndex ? undefined : colourIndex)}>
      <i style={{ background: colourIndex === otherColour ? 'var(--text-soft)' : `var(--series-${colourIndex + 1})` }} />
      {value} <span className="soft number">{count(points)}</span>
    </button>
  ));
}
