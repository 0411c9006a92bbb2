// Keeps jobs and start-up statements from crowding the requests out of a list.

import { requestOf, type FoundTrace } from '../../api/search';
import { conditionsOf, isWords, splitExclusion } from '../../query/conditions';
import { stagesOf } from '../../query/stages';

/** Without a known scheduler, an operation is a job once it has run so often at regular intervals. */
const REGULAR_RUNS = 4;
/** An interval is regular if it differs by less than this share from the median. */
const JITTER = 0.1;
/** Shorter intervals are those of a loop in a script or a test. */
const SHORTEST_MILLIS = 500;

export interface Folded {
  /** The traces that get a row, in their order. */
  shown: FoundTrace[];
  /** By the id of a shown trace, how many runs of a job it stands for. */
  runs: Map<string, number>;
  /** The numbers of traces of each kind, shown or not. */
  requests: number;
  jobs: number;
  background: number;
}

/**
 * Leaves out background work, and keeps the first of each job's runs that ended alike. A query for certain spans may
 * well ask for these traces, so its results stay as they are.
 */
export function folded(traces: FoundTrace[], query: string): Folded {
  const folds = conditionsOf(splitExclusion(stagesOf(query).spans).rest)?.every(
    (one) => one.field.startsWith('resource.') || isWords(one),
  );
  const kept = traces.filter(({ request }) => !request?.background);
  if (!folds || kept.length === 0) {
    return { shown: traces, runs: new Map(), requests: folds ? 0 : traces.length, jobs: 0, background: 0 };
  }
  const candidates = groups(
    kept.filter(({ request }) => request?.internal),
    operationOf,
  );
  const jobs = candidates.filter((runs) => runs[0]!.request!.scheduled || isRegular(runs)).flat();
  const alike = groups(jobs, (trace) => operationOf(trace) + endingOf(trace));
  const hidden = new Set(alike.flatMap((runs) => runs.slice(1)));
  return {
    shown: kept.filter((trace) => !hidden.has(trace)),
    runs: new Map(alike.map((runs) => [runs[0]!.traceID, runs.length])),
    requests: kept.length - jobs.length,
    jobs: jobs.length,
    background: traces.length - kept.length,
  };
}

function groups(traces: FoundTrace[], keyOf: (trace: FoundTrace) => string): FoundTrace[][] {
  const found = new Map<string, FoundTrace[]>();
  for (const trace of traces) {
    const key = keyOf(trace);
    found.get(key)?.push(trace) ?? found.set(key, [trace]);
  }
  return [...found.values()];
}

function operationOf(trace: FoundTrace): string {
  const { service, name } = requestOf(trace);
  return JSON.stringify([trace.request?.fullService ?? service, name]);
}

function endingOf({ outcome, cause, otherErrors }: FoundTrace): string {
  const { name, exceptionType, message = '' } = cause ?? otherErrors?.[0] ?? {};
  return JSON.stringify([outcome, name, exceptionType, message.replace(/\b[\w-]*\d[\w-]*/g, '')]);
}

function isRegular(runs: FoundTrace[]): boolean {
  const starts = runs.map(({ startTimeUnixNano }) => Number(startTimeUnixNano) / 1e6).sort((a, b) => a - b);
  const intervals = starts.slice(1).map((start, i) => start - starts[i]!);
  const usual = [...intervals].sort((a, b) => a - b)[intervals.length >> 1] ?? 0;
  const regular = intervals.filter((interval) => Math.abs(interval - usual) < JITTER * usual).length;
  // Each restart of the application makes one irregular interval.
  return usual >= SHORTEST_MILLIS && regular >= Math.max(REGULAR_RUNS - 1, 0.7 * intervals.length);
}
