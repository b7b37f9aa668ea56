// SPDX-License-Identifier: Apache-2.0
/** What the page and the worker that computes the picture tell each other. */
import type { Payload } from '../fields';
import type { Filter } from '../filter/filter';
import type { PointId } from '../points/point';

export interface ProjectionJob {
  /** The root of the API, with its origin. */
  base: string;
  headers: Record<string, string>;
  collection: string;
  filter?: Filter;
  using: string;
  limit: number;
  /** Fields for colours and for what hovering shows. */
  fields: readonly string[];
}

export interface ProjectedPoint { id: PointId; payload: Payload }

export type WorkerMessage =
  | { kind: 'progress'; label: string; fraction: number }
  | { kind: 'points'; points: ProjectedPoint[]; positions: Float32Array }
  | { kind: 'positions'; positions: Float32Array; fraction: number }
  | { kind: 'done' }
  | { kind: 'failed'; message: string };
