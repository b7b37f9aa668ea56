// SPDX-License-Identifier: Apache-2.0
/** The web worker that samples points, fetches their vectors and projects them to 2D. It posts a PCA projection first, then refines it with UMAP. */
import { UMAP } from 'umap-js';
import { jsonText, parseJson } from '../../api/json';
import { path } from '../../api/request';
import { valueAt } from '../fields';
import { vectorsOf, type Point, type PointId } from '../points/point';
import type { ProjectionJob, ProjectedPoint, WorkerMessage } from './messages';
import { dimensionsOf, nearestNeighbours, principalComponents, seededRandom, writeRow, type Matrix } from './projection';

const post = (message: WorkerMessage, transfer: Transferable[] = []) => self.postMessage(message, { transfer });

const pageSize = 500;
const components = 20;
const neighbours = 10;
const maxTextLength = 160;

self.addEventListener('message', ({ data }: MessageEvent<ProjectionJob>) => {
  project(data).catch((error: unknown) => post({ kind: 'failed', message: error instanceof Error ? error.message : String(error) }));
});

async function postRequest<T>({ base, headers, collection }: ProjectionJob, rest: readonly string[], body: unknown): Promise<T> {
  const response = await fetch(base + path('collections', collection, ...rest), { method: 'POST', headers, body: jsonText(body) });
  const json = parseJson(await response.text()) as { result: T; status: { error?: string } | string };
  if (!response.ok) throw new Error(typeof json.status === 'object' ? json.status.error : `The server responded with status ${response.status}.`);
  return json.result;
}

async function project(job: ProjectionJob): Promise<void> {
  const { points, vectors } = await load(job);
  if (points.length === 0) return post({ kind: 'points', points, positions: new Float32Array() });
  post({ kind: 'progress', label: 'Running PCA', fraction: 0 });
  const reduced = principalComponents(vectors, components);
  const pcaPositions = new Float32Array(points.length * 2);
  for (let row = 0; row < points.length; row++) {
    pcaPositions[row * 2] = reduced.data[row * reduced.columns] ?? 0;
    pcaPositions[row * 2 + 1] = reduced.columns > 1 ? (reduced.data[row * reduced.columns + 1] as number) : 0;
  }
  post({ kind: 'points', points, positions: pcaPositions.slice() });
  if (points.length > neighbours * 2) runUmap(reduced, pcaPositions);
  post({ kind: 'done' });
}

/** Samples points and fetches their vectors in pages, which keeps responses small and allows progress reports. */
async function load(job: ProjectionJob): Promise<{ points: ProjectedPoint[]; vectors: Matrix }> {
  post({ kind: 'progress', label: 'Sampling points', fraction: 0 });
  const sampled = await postRequest<{ points: { id: PointId }[] }>(job, ['points', 'query'], { query: { sample: 'random' }, filter: job.filter, limit: job.limit, with_payload: false });
  const ids = sampled.points.map(({ id }) => id);
  const points: ProjectedPoint[] = [];
  let data = new Float32Array();
  let columns = 0;
  const fetchPage = (from: number) => postRequest<Point[]>(job, ['points'], {
    ids: ids.slice(from, from + pageSize), with_vector: [job.using], with_payload: job.fields.length > 0 ? job.fields : false,
  });
  let next = fetchPage(0);
  for (let from = 0; from < ids.length; from += pageSize) {
    const page = await next;
    // Request the next page while this one is processed.
    if (from + pageSize < ids.length) next = fetchPage(from + pageSize);
    for (const point of page) {
      const vector = vectorsOf(point).find(([name]) => name === job.using)?.[1];
      if (vector === undefined) continue;
      if (columns === 0) {
        columns = dimensionsOf(vector);
        data = new Float32Array(ids.length * columns);
      }
      writeRow(vector, data.subarray(points.length * columns, (points.length + 1) * columns));
      points.push({ id: point.id, payload: Object.fromEntries(job.fields.map((name) => [name, truncate(valueAt(point.payload, name))])) });
    }
    post({ kind: 'progress', label: 'Fetching vectors', fraction: Math.min(1, (from + pageSize) / ids.length) });
  }
  return { points, vectors: { data: data.subarray(0, points.length * columns), rows: points.length, columns } };
}

function truncate(value: unknown): unknown {
  if (typeof value === 'string') return value.length > maxTextLength ? `${value.slice(0, maxTextLength)}…` : value;
  if (Array.isArray(value)) return value.slice(0, 8).map(truncate);
  return typeof value === 'object' && value !== null ? truncate(jsonText(value)) : value;
}

function runUmap(points: Matrix, initial: Float32Array): void {
  const knn = nearestNeighbours(points, neighbours, (fraction) => post({ kind: 'progress', label: 'Building the k-NN graph', fraction }));
  post({ kind: 'progress', label: 'Running UMAP', fraction: 0 });
  // The PCA initialization is already close to the result, so few epochs are needed.
  const epochs = points.rows > 4000 ? 100 : 200;
  const layout = new UMAP({ nNeighbors: neighbours, nEpochs: epochs, negativeSampleRate: 3, minDist: 0.12, random: seededRandom(11) });
  layout.setPrecomputedKNN(knn.indices, knn.distances);
  layout.initializeFit(Array.from({ length: points.rows }, (_, row) => [row]));
  // Start from the PCA projection that is already on screen, so that points move smoothly instead of jumping.
  const embedding = layout.getEmbedding();
  const scale = 10 / Math.max(...initial.map(Math.abs), 1e-9);
  embedding.forEach((position, row) => {
    position[0] = (initial[row * 2] as number) * scale;
    position[1] = (initial[row * 2 + 1] as number) * scale;
  });
  let postedAt = 0;
  for (let epoch = 1; epoch <= epochs; epoch++) {
    layout.step();
    if (epoch < epochs && performance.now() - postedAt < 120) continue;
    postedAt = performance.now();
    const current = new Float32Array(points.rows * 2);
    layout.getEmbedding().forEach((position, row) => current.set(position, row * 2));
    post({ kind: 'positions', positions: current, fraction: epoch / epochs }, [current.buffer]);
  }
}
