// SPDX-License-Identifier: Apache-2.0
/** What the page and the worker that computes the picture tell each other. */
import type { Payload } from '../fields';
import type { Filter } from '../filter/filter';
import type { PointId } from '../points/point';

export interface Order {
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

export interface PicturePoint { id: PointId; payload: Payload }

export type Report =
  | { what: 'progress'; words: string; share: number }
  | { what: 'points'; points: PicturePoint[]; places: Float32Array }
  | { what: 'places'; places: Float32Array; share: number }
  | { what: 'done' }
  | { what: 'failed'; message: string };
