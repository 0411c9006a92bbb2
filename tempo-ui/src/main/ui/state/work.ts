// The requests of the page, for the parts that speak for all of them: progress, notes and missing data.

import { useEffect, useState } from 'preact/hooks';

import { Store } from './store';

/** How far a query is. */
export interface Progress {
  completedJobs?: number;
  totalJobs?: number;
}

/** What the responses behind a result say about it. It is cached with the result. */
export class Report {
  /** The server's warnings about unreadable data, with the time of their arrival in Unix milliseconds. */
  readonly partial = new Map<string, number>();
  /** How the figures are to be read. */
  readonly notes = new Set<string>();
  /** Whether some figures are estimates that the view could count exactly. */
  isEstimate = false;
  /** By request. */
  readonly progress = new Map<object, Progress>();

  /** The report of the requests that are sent with a signal. */
  static of(signal: AbortSignal): Report {
    const known = reports.get(signal) ?? new Report();
    reports.set(signal, known);
    return known;
  }
}

/** The request of one part of the page. */
export interface Work {
  /** Whether the page shows that it waits for the result. */
  readonly isAwaited: boolean;
  readonly answer: { failure?: unknown; updatedAt?: number };
  /** Of the result that is shown. */
  readonly reports: Report[];
  /** Of the result that is loading. */
  readonly loading?: Report;
  cancel(): void;
  retry(): void;
}

/** The failure of work that the user has cancelled. */
export const CANCELLED = new Error('The query was cancelled.');

const reports = new WeakMap<AbortSignal, Report>();
const listed = new Set<Work>();
const changes = new Store<void>(undefined);

/** Lists the work of a part until the returned function is called. */
export function list(work: Work): () => void {
  listed.add(work);
  changed();
  return () => {
    listed.delete(work);
    changed();
  };
}

export function changed(): void {
  changes.set();
}

/** Adds to the report of the requests with a signal. */
export function report(signal: AbortSignal | null | undefined, add: (report: Report) => void): void {
  if (signal) {
    add(Report.of(signal));
    changed();
  }
}

export function reportNote(signal: AbortSignal | undefined, text: string): void {
  report(signal, ({ notes }) => notes.add(text));
}

export function reportEstimate(signal: AbortSignal): void {
  report(signal, (own) => (own.isEstimate = true));
}

/** Sends the failed requests of the page again. */
export function retry(isWanted: (failure: unknown) => boolean = () => true): void {
  [...listed].filter(({ answer: { failure } }) => failure !== undefined && isWanted(failure)).forEach((w) => w.retry());
}

export function cancel(): void {
  [...listed].filter(({ isAwaited }) => isAwaited).forEach((work) => work.cancel());
}

/** Something about all work of the page. The component renders again when that changes as JSON. */
export function useWork<T>(select: (all: Work[]) => T): T {
  const [, setSelected] = useState(() => JSON.stringify(select([...listed])));
  useEffect(() => {
    const update = () => setSelected(JSON.stringify(select([...listed])));
    update();
    return changes.subscribe(update);
  }, []);
  return select([...listed]);
}

/** As {@link useWork}, for the reports of all results that are shown or loading. */
export function useReports<T>(select: (all: Report[]) => T): T {
  return useWork((all) => select(all.flatMap(({ reports, loading }) => [...reports, ...(loading ? [loading] : [])])));
}

/** When the oldest of some results was loaded, in Unix milliseconds. */
export function oldestOf(some: Work[]): number | undefined {
  const times = some.flatMap(({ answer }) => answer.updatedAt ?? []);
  return times.length > 0 ? Math.min(...times) : undefined;
}
