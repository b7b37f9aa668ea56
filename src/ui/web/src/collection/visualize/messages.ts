// SPDX-License-Identifier: Apache-2.0
/** The messages between the Visualize tab and the web worker that computes the projection. */
import type { Payload } from '../fields';
import type { Filter } from '../filter/filter';
import type { PointId } from '../points/point';

export interface ProjectionJob {
  /** The absolute URL of the API root. */
  base: string;
  headers: Record<string, string>;
  collection: string;
  filter?: Filter;
  using: string;
  limit: number;
  /** The payload fields to fetch for colouring and tooltips. */
  fields: readonly string[];
}

export interface ProjectedPoint { id: PointId; payload: Payload }

export type WorkerMessage =
  | { kind: 'progress'; label: string; fraction: number }
  | { kind: 'points'; points: ProjectedPoint[]; positions: Float32Array }
  | { kind: 'positions'; positions: Float32Array; fraction: number }
  | { kind: 'done' }
  | { kind: 'failed'; message: string };
