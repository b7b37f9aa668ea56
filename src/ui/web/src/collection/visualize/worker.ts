// SPDX-License-Identifier: Apache-2.0
/** Draws points by lot, fetches their vectors, and lays them out in two dimensions: by principal components at once, then by UMAP. */
import { UMAP } from 'umap-js';
import { jsonText, parseJson } from '../../api/json';
import { path } from '../../api/request';
import { valueAt } from '../fields';
import { vectorsOf, type Point, type PointId } from '../points/point';
import type { Order, PicturePoint, Report } from './messages';
import { columnsOfVector, nearestNeighbours, principalComponents, randomNumbers, writeRow, type Matrix } from './projection';

const tell = (report: Report, moved: Transferable[] = []) => self.postMessage(report, { transfer: moved });

const pointsInPage = 500;
const components = 20;
const neighbours = 10;
const longestText = 160;

self.addEventListener('message', ({ data }: MessageEvent<Order>) => {
  draw(data).catch((error: unknown) => tell({ what: 'failed', message: error instanceof Error ? error.message : String(error) }));
});

async function ask<T>({ base, headers, collection }: Order, rest: readonly string[], body: unknown): Promise<T> {
  const response = await fetch(base + path('collections', collection, ...rest), { method: 'POST', headers, body: jsonText(body) });
  const answer = parseJson(await response.text()) as { result: T; status: { error?: string } | string };
  if (!response.ok) throw new Error(typeof answer.status === 'object' ? answer.status.error : `The server responded with status ${response.status}.`);
  return answer.result;
}

async function draw(order: Order): Promise<void> {
  const { points, vectors } = await load(order);
  if (points.length === 0) return tell({ what: 'points', points, places: new Float32Array() });
  tell({ what: 'progress', words: 'Running PCA', share: 0 });
  const reduced = principalComponents(vectors, components);
  const first = new Float32Array(points.length * 2);
  for (let row = 0; row < points.length; row++) {
    first[row * 2] = reduced.data[row * reduced.columns] ?? 0;
    first[row * 2 + 1] = reduced.columns > 1 ? (reduced.data[row * reduced.columns + 1] as number) : 0;
  }
  tell({ what: 'points', points, places: first.slice() });
  if (points.length > neighbours * 2) arrange(reduced, first);
  tell({ what: 'done' });
}

/** Points with the vector that is wanted, in pages, so that the answers stay small and progress shows. */
async function load(order: Order): Promise<{ points: PicturePoint[]; vectors: Matrix }> {
  tell({ what: 'progress', words: 'Sampling points', share: 0 });
  const drawn = await ask<{ points: { id: PointId }[] }>(order, ['points', 'query'], { query: { sample: 'random' }, filter: order.filter, limit: order.limit, with_payload: false });
  const ids = drawn.points.map(({ id }) => id);
  const points: PicturePoint[] = [];
  let data = new Float32Array();
  let columns = 0;
  const pageFrom = (from: number) => ask<Point[]>(order, ['points'], {
    ids: ids.slice(from, from + pointsInPage), with_vector: [order.using], with_payload: order.fields.length > 0 ? order.fields : false,
  });
  let next = pageFrom(0);
  for (let from = 0; from < ids.length; from += pointsInPage) {
    const page = await next;
    // The server works on the next page while this one is read.
    if (from + pointsInPage < ids.length) next = pageFrom(from + pointsInPage);
    for (const point of page) {
      const vector = vectorsOf(point).find(([name]) => name === order.using)?.[1];
      if (vector === undefined) continue;
      if (columns === 0) {
        columns = columnsOfVector(vector);
        data = new Float32Array(ids.length * columns);
      }
      writeRow(vector, data.subarray(points.length * columns, (points.length + 1) * columns));
      points.push({ id: point.id, payload: Object.fromEntries(order.fields.map((name) => [name, shortened(valueAt(point.payload, name))])) });
    }
    tell({ what: 'progress', words: 'Fetching vectors', share: Math.min(1, (from + pointsInPage) / ids.length) });
  }
  return { points, vectors: { data: data.subarray(0, points.length * columns), rows: points.length, columns } };
}

function shortened(value: unknown): unknown {
  if (typeof value === 'string') return value.length > longestText ? `${value.slice(0, longestText)}…` : value;
  if (Array.isArray(value)) return value.slice(0, 8).map(shortened);
  return typeof value === 'object' && value !== null ? shortened(jsonText(value)) : value;
}

function arrange(points: Matrix, begin: Float32Array): void {
  const near = nearestNeighbours(points, neighbours, (share) => tell({ what: 'progress', words: 'Building the k-NN graph', share }));
  tell({ what: 'progress', words: 'Running UMAP', share: 0 });
  // It begins well arranged, so that a few rounds do.
  const epochs = points.rows > 4000 ? 100 : 200;
  const layout = new UMAP({ nNeighbors: neighbours, nEpochs: epochs, negativeSampleRate: 3, minDist: 0.12, random: randomNumbers(11) });
  layout.setPrecomputedKNN(near.indices, near.distances);
  layout.initializeFit(Array.from({ length: points.rows }, (_, row) => [row]));
  // It begins with the picture that is seen already, so that points move instead of jumping.
  const places = layout.getEmbedding();
  const scale = 10 / Math.max(...begin.map(Math.abs), 1e-9);
  places.forEach((place, row) => {
    place[0] = (begin[row * 2] as number) * scale;
    place[1] = (begin[row * 2 + 1] as number) * scale;
  });
  let told = 0;
  for (let epoch = 1; epoch <= epochs; epoch++) {
    layout.step();
    if (epoch < epochs && performance.now() - told < 120) continue;
    told = performance.now();
    const now = new Float32Array(points.rows * 2);
    layout.getEmbedding().forEach((place, row) => now.set(place, row * 2));
    tell({ what: 'places', places: now, share: epoch / epochs }, [now.buffer]);
  }
}
