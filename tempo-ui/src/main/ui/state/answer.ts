import { hashKey, isCancelledError, QueryObserver, type QueryObserverResult } from '@tanstack/query-core';
import { createContext } from 'preact';
import { useContext, useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { ApiError, isOutage } from '../api/client';
import { cache, keyInView, type Key } from './cache';
import { awaited, byClock } from './clock';
import { probe } from './connection';
import { afterMainContent, leading } from './deferral';
import { currentView } from './url';
import { CANCELLED, changed, list, Report, type Work } from './work';

/** Parts of a result that comes sooner would only flicker. */
const INTERIM_AFTER_MILLIS = 700;
/** A page that the user returns to within this time is not loaded again. */
const FRESH_MILLIS = 5000;
/** A poll may take this long, plus a multiple of what the last one took, so that a slow server gets more time. */
const POLL_DEADLINE = { millis: 10_000, factor: 4 };

export interface Answer<T> {
  /** The last result. It stays while the next one is loading, and if the same request fails later. */
  value?: T;
  failure?: unknown;
  running: boolean;
  /** Whether the value is only a part of a result. */
  isInterim?: boolean;
  /** When a result with a key was loaded, in Unix milliseconds. */
  updatedAt?: number;
}

/** Loads a result, and may `show` what it has so far, which stays if it fails. The signal aborts when the view is done with it. */
type Ask<T> = (signal: AbortSignal, show: (interim: T) => void) => Promise<T>;

interface Options<T> {
  /** Names the request and its parameters, other than tenant and time range. With it, the result is cached. */
  key?: Key;
  /** Whether the page does not show that it waits. */
  inBackground?: boolean;
  /** Whether it waits for the page's main content, which is all requests that do not. */
  deferred?: boolean;
  /** The answer that the request is made from. Nothing is sent while that is loading or has failed. */
  after?: Answer<unknown>;
  /** The milliseconds from one response to the next poll, or false for none. A hidden tab does not poll. */
  every?: (value: T | undefined) => number | false;
  /** Stands for the first response. */
  initial?: { value: T };
  interimAfterMillis?: number;
}

interface Result<T> {
  value: T;
  reports: Report[];
}

/** The request for the time range of the parts within, which they wait for as with {@link Options.after}. */
export const RangeAnswer = createContext<Answer<unknown>>({ running: false });

/** Sends a request on mount, and again whenever its key or one of `causes` changes. The user can cancel it. */
export function useAnswer<T>(ask: Ask<T>, causes: unknown[], options?: Options<T>): Answer<T> {
  return useRequest(ask, causes, options).answer;
}

/** Runs `round` after each pause, and not at once. */
export function usePoll<T>(round: Ask<T>, causes: unknown[], every: () => number | false): T | undefined {
  return useAnswer<T | undefined>(round, causes, { every, initial: { value: undefined }, inBackground: true }).value;
}

/** As {@link useAnswer}, for a view that also changes the result. */
export function useRequest<T>(ask: Ask<T>, causes: unknown[], options: Options<T> = {}): Request<T> {
  const sources = [useContext(RangeAnswer), options.after ?? { running: false }];
  const waits = sources.some(({ running }) => running);
  const isBlocked = waits || sources.some(({ failure }) => failure !== undefined);
  const latest = useRef<Request<T>>();
  const request = useMemo(
    () => (latest.current = new Request(ask, options, waits, isBlocked, latest.current)),
    [...(options.key ?? []), ...causes, waits, isBlocked],
  );
  const [, render] = useState<Answer<T>>();
  useEffect(() => request.observe(render), [request]);
  return request;
}

let unnamed = 0;

/** One request of a view, with its retries and polls. */
class Request<T> implements Work {
  answer: Answer<T>;
  reports: Report[];
  loading?: Report;
  private readonly observer: QueryObserver<Result<T>, unknown>;
  private readonly key: Key;
  private readonly left = new AbortController();
  /** Whether the cached result was made from other causes. */
  private readonly isOutdated: boolean;
  private render?: (answer: Answer<T>) => void;
  /** What the clock and polls ask for replaces the old answer without a sign, and only as a whole. */
  private isQuiet = byClock();
  /** Whether the first response has come or is not needed, so that any further request is a poll. */
  private isPoll: boolean;
  private cancelledBy: unknown = CANCELLED;
  private tookMillis = 0;
  private interim?: { value: T; isInterim: true };

  constructor(
    private readonly ask: Ask<T>,
    private readonly options: Options<T>,
    waits: boolean,
    isBlocked: boolean,
    previous?: Request<T>,
  ) {
    const { key, every, initial } = options;
    this.key = key ? keyInView([currentView().p, ...key]) : (this.isQuiet && !initial && previous?.key) || [++unnamed];
    const isRepeated = previous !== undefined && hashKey(previous.key) === hashKey(this.key);
    const failure = isRepeated && this.isQuiet ? previous.answer.failure : undefined;
    const enabled = !isBlocked && !needsUser(failure);
    this.observer = new QueryObserver<Result<T>, unknown>(cache, {
      queryKey: this.key,
      queryFn: ({ signal }) => this.load(AbortSignal.any([signal, this.left.signal])),
      enabled,
      initialData: initial && { ...initial, reports: [] },
      staleTime: FRESH_MILLIS,
      gcTime: key ? undefined : 0,
      refetchOnMount: !initial,
      refetchInterval: ({ state }) =>
        state.fetchStatus === 'idle' && !needsUser(state.error) && (every?.(state.data?.value) ?? false),
      notifyOnChangeProps: ['data', 'isFetching'],
    });
    const { data, dataUpdatedAt, isStale } = this.observer.getCurrentResult();
    this.isOutdated = isRepeated && !initial;
    const loads = enabled && !initial && (isStale || this.isOutdated);
    this.isPoll = !loads;
    const running = waits || (loads && !(this.isQuiet && previous && !previous.answer.running));
    const kept = !data && (waits || loads) ? previous : undefined;
    this.reports = data?.reports ?? kept?.reports ?? [];
    this.answer = {
      value: data ? data.value : kept?.answer.value,
      failure,
      running,
      updatedAt: key && data ? dataUpdatedAt : kept?.answer.updatedAt,
    };
  }

  get isAwaited(): boolean {
    return !this.isPoll && !this.isQuiet && !this.options.inBackground;
  }

  /** Sends the request unless its cached result is fresh. Returns the function that cancels it. */
  observe(render: (answer: Answer<T>) => void): () => void {
    this.render = render;
    if (this.isOutdated) {
      this.observer.getCurrentQuery().invalidate();
    }
    const unsubscribe = this.observer.subscribe((result) => {
      if (!result.isFetching && (this.observer.options.enabled || this.loading)) {
        this.settle(result);
      }
    });
    if (!this.isPoll) {
      void this.observer.refetch({ cancelRefetch: false });
    }
    const unlist = list(this);
    return () => {
      unsubscribe();
      unlist();
      this.left.abort();
    };
  }

  cancel(reason: unknown = CANCELLED): void {
    this.cancelledBy = reason;
    void this.observer.getCurrentQuery().cancel();
  }

  retry(): void {
    [this.isQuiet, this.isPoll] = [false, false];
    this.publish({ ...this.answer, failure: undefined, running: true });
    void this.observer.refetch();
  }

  /** Replaces the result by one that was loaded with a signal. If that `adds` to it, the notes on the old one stay. */
  update(value: T, signal: AbortSignal, adds = false): void {
    cache.setQueryData<Result<T>>(this.key, { value, reports: [...(adds ? this.reports : []), Report.of(signal)] });
  }

  private async load(signal: AbortSignal): Promise<Result<T>> {
    const { deferred, interimAfterMillis = INTERIM_AFTER_MILLIS } = this.options;
    const began = performance.now();
    let timer: number | undefined;
    const show = (value: T) => {
      if (!this.isQuiet && !this.isPoll && !signal.aborted && !this.observer.getCurrentResult().data) {
        this.interim = { value, isInterim: true };
        clearTimeout(timer);
        timer = setTimeout(
          () => signal.aborted || this.publish({ ...this.interim, running: true }),
          began + interimAfterMillis - performance.now(),
        );
      }
    };
    const run = async () => {
      if (deferred) {
        await afterMainContent();
        signal.throwIfAborted();
      }
      return { value: await this.ask(signal, show), reports: [Report.of(signal)] };
    };
    const result = run();
    if (this.isPoll) {
      const millis = POLL_DEADLINE.millis + POLL_DEADLINE.factor * this.tookMillis;
      const late = `The server has not responded within ${Math.round(millis / 1000)} s.`;
      timer = setTimeout(() => signal.aborted || this.cancel(new ApiError(0, late, 'no-answer')), millis);
    } else {
      this.loading = Report.of(signal);
      // Not all that a request waits for ends with its signal.
      const ended = new Promise((resolve) => {
        result.then(resolve, resolve);
        signal.addEventListener('abort', resolve);
      });
      awaited(ended);
      if (!deferred) {
        leading(ended);
      }
    }
    return result.finally(() => {
      clearTimeout(timer);
      this.tookMillis = performance.now() - began;
    });
  }

  private settle({ data, error, dataUpdatedAt }: QueryObserverResult<Result<T>, unknown>): void {
    const failure = isCancelledError(error) ? this.cancelledBy : (error ?? undefined);
    const interim = data ? undefined : this.interim;
    this.reports = data?.reports ?? (interim && this.loading ? [this.loading] : []);
    [this.loading, this.interim, this.isPoll] = [undefined, undefined, true];
    this.publish({
      value: data?.value,
      updatedAt: this.options.key && data && dataUpdatedAt,
      ...interim,
      failure,
      running: false,
    });
    if (isOutage(failure)) {
      probe();
    }
  }

  private publish(answer: Answer<T>): void {
    const fields = ['value', 'failure', 'running'] as const;
    const isSame = fields.every((field) => answer[field] === this.answer[field]);
    this.answer = answer;
    if (!isSame) {
      this.render!(answer);
    }
    changed();
  }
}

/** Whether a request would fail in the same way again, so that neither polls nor the clock repeat it. */
function needsUser(failure: unknown): boolean {
  return failure instanceof ApiError && (failure.type === 'too-large' || failure.type === 'signed-out');
}
