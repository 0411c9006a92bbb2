import { useEffect, useMemo, useRef, useState } from 'preact/hooks';

import { SCAN_LIMIT } from '../../api/metrics';
import { search, tracesOf, type FoundTrace, type SearchAnswer, type SearchRequest } from '../../api/search';
import { isBusy } from '../../api/settled';
import { calculates, stagesOf, written } from '../../query/stages';
import { pauseUntilIdle } from '../../state/clock';
import { ARRIVING_SECONDS, rangeOf, type Range } from '../../state/range';
import { rememberQuery } from '../../state/recent';
import { useRetries } from '../../state/retry';
import type { View } from '../../state/url';
import { Work } from '../../state/work';
import { isArriving, nanosOf, startMillis } from './Results';

/** The fields that results show of each span. */
const KNOWN = ['name', 'resource.service.name', 'status'];
/** SDKs export every five seconds, so a trace that ended less than this long ago may still be incomplete. */
const YOUNG_MILLIS = 30_000;
const AGAIN_MILLIS = [3000, 5000, 22_000];
/** With more traces than this still arriving, a full list begins {@link ARRIVING_SECONDS} before the newest. */
const MOST_ARRIVING = 5;
/** The traces that *Show more* adds. */
const PAGE = 100;

/** The results of a search so far. */
export interface SearchState {
  answer: SearchAnswer;
  /** The query and range of the results. The old results stay until the next ones arrive. */
  query: string | undefined;
  range: Range;
  /** The part of the range that is listed, if its newest traces are left out. */
  settled?: Range;
  running: boolean;
  /** The range of the last search that had a full page of traces still arriving, and so listed none at once. */
  crowded?: Range;
  /** Whether the user stopped the search, so that the results may be incomplete. */
  cancelled?: boolean;
  failure?: unknown;
}

/**
 * The query for a list of results. If a hint is repeated, the first applies, so the user's own hints take precedence.
 */
export function withKnown(query: string, longest = false): string {
  const stages = stagesOf(query);
  const hints = [
    /^with\s*\(([^]*)\)$/.exec(stages.hints)?.[1]?.trim(),
    longest && 'order="duration"',
    'details=true',
    SCAN_LIMIT,
  ].filter(Boolean);
  const isMalformed = stages.hints !== '' && !stages.hints.endsWith(')');
  return written({
    ...stages,
    columns: [...stages.columns, ...KNOWN],
    measure: '',
    hints: isMalformed ? stages.hints : `with (${hints.join(', ')})`,
  });
}

/**
 * Runs the view's query, and again whenever one of the parts changes.
 *
 * @param restored is shown in place of the first run
 * @returns with the state, the range of the newest run, which may have no results yet
 */
export function useSearch(
  view: View,
  limit: number,
  run: number,
  restored?: SearchState,
): { state: SearchState; asked: Range; showMore: () => void } {
  const [state, setState] = useState<SearchState>(
    restored ?? { answer: {}, query: view.q, range: rangeOf(view), running: true },
  );
  const work = useRef<Work>();
  const begin = () => (work.current = new Work(() => setState((old) => ({ ...old, running: false, cancelled: true }))));
  const skip = useRef(restored !== undefined);
  const retries = useRetries(state.cancelled || state.failure);
  const asked = useMemo(
    () => (skip.current ? state.range : rangeOf(view)),
    [view.q, view.since, view.start, view.end, view.order, view.arriving, view.tenant, limit, run, retries],
  );
  useEffect(() => {
    if (skip.current) {
      skip.current = false;
      return () => work.current?.abort();
    }
    const [query, range] = [view.q, asked];
    if (calculates(view.q ?? '')) {
      setState({ answer: {}, query, range, running: false });
      return undefined;
    }
    const own = begin();
    const request = { query: withKnown(view.q ?? '', view.order === 'longest'), range, limit };
    setState((old) => ({ ...old, running: true, cancelled: false, failure: undefined }));
    void (async () => {
      try {
        // Without a filter, the newest traces of a busy server are all still arriving, so they are not asked for.
        let earlier =
          !query && !view.end && skipsArriving(view) && (await isBusy())
            ? await settledPage(request, 1000 * range.end, own.signal)
            : undefined;
        let last: SearchAnswer = {};
        for await (const answer of earlier ? [] : search(request, own.signal)) {
          last = answer;
          if (!isCrowded(answer, view)) {
            setState({ answer, query, range, running: true });
          } else if (answer.traces!.length >= limit) {
            setState((old) => ({ ...old, crowded: range }));
          }
        }
        if (last.nextPage && isCrowded(last, view)) {
          earlier = await settledPage(request, Math.max(...last.traces!.map(startMillis)), own.signal);
        }
        last = earlier?.answer ?? last;
        request.range = earlier?.range ?? range;
        own.end();
        setState({ answer: last, query, range, settled: earlier?.range, running: false });
        if (view.q && last.traces?.length) {
          rememberQuery(view.q);
        }
        // A settled page lacks only spans that are unusually late.
        const pauses = earlier ? AGAIN_MILLIS.slice(-1) : AGAIN_MILLIS;
        // The results stay as they are if this fails.
        complete(request, last.traces ?? [], pauses, own.signal, (latest) =>
          setState((old) => ({
            ...old,
            answer: { ...old.answer, traces: old.answer.traces?.map((trace) => latest.get(trace.traceID) ?? trace) },
          })),
        ).catch(() => {});
      } catch (failure) {
        if (!own.signal.aborted) {
          own.end();
          setState({ answer: {}, query, range, running: false, failure });
        }
      }
    })();
    return () => {
      own.abort();
      work.current?.abort();
    };
  }, [asked]);
  const showMore = async () => {
    work.current?.end();
    const own = begin();
    const { answer: before, query, range, settled } = state;
    const request = {
      query: withKnown(query ?? '', view.order === 'longest'),
      range: settled ?? range,
      limit: PAGE,
      page: before.nextPage,
    };
    setState((old) => ({
      ...old,
      answer: { ...before, metrics: {} },
      running: true,
      cancelled: false,
      failure: undefined,
    }));
    try {
      let last: SearchAnswer = {};
      // A page is empty if earlier ones had all its traces.
      do {
        for await (const answer of search(request, own.signal)) {
          last = answer;
          // Only whole pages are added, so that a cancelled one can be asked for again.
          setState((old) => ({ ...old, answer: { ...old.answer, metrics: answer.metrics } }));
        }
        request.page = last.nextPage;
      } while (request.page && !last.traces?.length);
      own.end();
      setState((old) => ({ ...old, answer: { ...last, traces: appended(old.answer, last) }, running: false }));
    } catch (failure) {
      if (!own.signal.aborted) {
        own.end();
        setState((old) => ({ ...old, running: false, failure }));
      }
    }
  };
  return { state, asked, showMore: () => void showMore() };
}

function skipsArriving({ order, arriving }: View): boolean {
  return order !== 'longest' && !arriving;
}

function isCrowded({ traces = [] }: SearchAnswer, view: View): boolean {
  return skipsArriving(view) && traces.filter(isArriving).length > MOST_ARRIVING;
}

/**
 * The first page without the traces that are still arriving; undefined if the traffic has only just begun.
 *
 * @param newest the start of the newest trace, in unix milliseconds
 */
async function settledPage(
  request: SearchRequest,
  newest: number,
  signal: AbortSignal,
): Promise<{ answer: SearchAnswer; range: Range } | undefined> {
  const range = { start: request.range.start, end: Math.floor(newest / 1000) - ARRIVING_SECONDS };
  let answer: SearchAnswer = {};
  for await (const soFar of range.end > range.start ? search({ ...request, range }, signal) : []) {
    answer = soFar;
  }
  return answer.traces?.some((trace) => startMillis(trace) > 1000 * (range.end - ARRIVING_SECONDS))
    ? { answer, range }
    : undefined;
}

/** A trace that changes between two requests can be on both pages. */
function appended({ traces = [] }: SearchAnswer, page: SearchAnswer): FoundTrace[] {
  const known = new Set(traces.map(({ traceID }) => traceID));
  return [...traces, ...(page.traces ?? []).filter(({ traceID }) => !known.has(traceID))];
}

/** Refetches recent traces after each pause, and updates their rows. No row is added or removed. */
async function complete(
  request: SearchRequest,
  found: FoundTrace[],
  pauses: number[],
  signal: AbortSignal,
  onChange: (latest: Map<string, FoundTrace>) => void,
): Promise<void> {
  const young = found.filter((trace) => startMillis(trace) + nanosOf(trace) / 1e6 > Date.now() - YOUNG_MILLIS);
  const start = Math.floor(young.reduce((first, trace) => Math.min(first, startMillis(trace)), Infinity) / 1000);
  const range = {
    start: Math.max(request.range.start, Math.min(start, request.range.end - 1)),
    end: request.range.end,
  };
  for (const millis of young.length > 0 ? pauses : []) {
    await pauseUntilIdle(millis);
    const latest = new Map(
      (await tracesOf({ ...request, range, limit: 2 * request.limit }, signal)).map((trace) => [trace.traceID, trace]),
    );
    onChange(latest);
  }
}
