// SPDX-License-Identifier: Apache-2.0
/** Data of the server in components. Who asks the same shares one question: shown at once from the last answer, then asked anew. */
import { useCallback, useMemo, useSyncExternalStore } from 'react';
import { jsonText } from './json';
import { apiKey } from './apiKey';
import { send, type ApiError, type SendOptions } from './client';
import type { ApiRequest } from './request';

export interface Loaded<T> {
  data: T | undefined;
  error: ApiError | undefined;
  /** Nothing is there yet. */
  loading: boolean;
  reload: () => void;
}

type Fetch<T> = (request: ApiRequest, options: SendOptions) => Promise<T>;

interface Options<T> {
  /** Milliseconds between two questions; ten times as long while the tab is hidden. */
  every?: number;
  /** How to ask; otherwise `result` is taken. A function of a module, not of a component. */
  fetch?: Fetch<T>;
}

interface State { data?: unknown; error?: ApiError }

const nothing: State = {};
const fresh = 1000;
/** What costs the server a second is not asked again for so many: an open page takes less than 0.5 % of a processor. */
const restPerWork = 500;

class Question {
  state = nothing;
  private readonly watchers = new Map<() => void, number>();
  private timer: number | undefined;
  private running: AbortController | undefined;
  private answeredAt = -Infinity;
  private worked = 0;

  constructor(private readonly request: ApiRequest, private readonly fetch: Fetch<unknown>) {}

  watch(tell: () => void, every: number): () => void {
    this.watchers.set(tell, every);
    if (!this.running) {
      if (performance.now() - this.answeredAt > fresh) void this.ask();
      else this.wait();
    }
    return () => {
      this.watchers.delete(tell);
      if (this.watchers.size > 0) return;
      window.clearTimeout(this.timer);
      this.running?.abort();
      this.running = undefined;
    };
  }

  /** What was known stays on the page until the answer is there, and beside an error. */
  async ask(): Promise<void> {
    this.running?.abort();
    window.clearTimeout(this.timer);
    const stop = (this.running = new AbortController());
    const isFirst = this.state === nothing;
    const spent = { seconds: 0 };
    let next: State;
    try {
      next = { data: await this.fetch(this.request, { signal: stop.signal, background: !isFirst, spent }) };
    } catch (error) {
      next = { data: this.state.data, error: error as ApiError };
    }
    if (stop.signal.aborted) return;
    this.running = undefined;
    this.answeredAt = performance.now();
    this.worked = spent.seconds;
    this.state = next;
    this.watchers.forEach((_, tell) => tell());
    this.wait();
  }

  /** The tab is seen again: what has grown old while it was hidden is asked at once. */
  wake(): void {
    if (this.watchers.size === 0 || this.running) return;
    if (performance.now() - this.answeredAt > this.rest()) void this.ask();
    else this.wait();
  }

  private rest(): number {
    return Math.max(Math.min(...this.watchers.values()), this.worked * 1000 * restPerWork);
  }

  private wait(): void {
    window.clearTimeout(this.timer);
    const every = this.rest();
    if (every !== Infinity) this.timer = window.setTimeout(() => void this.ask(), document.hidden ? every * 10 : every);
  }
}

const questions = new Map<string, Question>();
const kept = 300;
const numbers = new Map<unknown, number>();

document.addEventListener('visibilitychange', () => {
  if (!document.hidden) questions.forEach((question) => question.wake());
});

function questionOf(name: string, request: ApiRequest, fetch: Fetch<unknown>): Question {
  if (!numbers.has(fetch)) numbers.set(fetch, numbers.size);
  const key = `${numbers.get(fetch)} ${name}`;
  const question = questions.get(key) ?? new Question(request, fetch);
  questions.delete(key);
  questions.set(key, question);
  if (questions.size > kept) questions.delete(questions.keys().next().value as string);
  return question;
}

/** With `undefined` nothing is asked. */
export function useAnswer<T>(request: ApiRequest | undefined, { every = Infinity, fetch = send }: Options<T> = {}): Loaded<T> {
  const name = request && `${apiKey()} ${request.method} ${request.path} ${jsonText(request.body) ?? ''}`;
  // eslint-disable-next-line react-hooks/exhaustive-deps -- the name says all of the request
  const question = useMemo(() => (name === undefined || !request ? undefined : questionOf(name, request, fetch)), [name, fetch]);
  const watch = useCallback((tell: () => void) => question?.watch(tell, every) ?? (() => {}), [question, every]);
  const { data, error } = useSyncExternalStore(watch, () => question?.state ?? nothing);
  const reload = useCallback(() => void question?.ask(), [question]);
  return { data: data as T | undefined, error, loading: question !== undefined && data === undefined && error === undefined, reload };
}
