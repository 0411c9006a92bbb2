import { useMemo, useRef, useState } from 'preact/hooks';

import { SCAN_LIMIT } from '../../api/metrics';
import { search, type FoundTrace, type SearchAnswer, type SearchRequest } from '../../api/search';
import { isBusy } from '../../api/settled';
import { filterOf, isWords, splitExclusion } from '../../query/conditions';
import { calculates, stagesOf, written } from '../../query/stages';
import { useAnswer, useRequest } from '../../state/answer';
import { typedIn } from '../../state/chosen';
import { ARRIVING_SECONDS, rangeOf, type Range } from '../../state/range';
import { rememberQuery } from '../../state/recent';
import type { View } from '../../state/url';
import { CANCELLED } from '../../state/work';
import { KNOWN } from './fields';
import { folded } from './folding';
import { isArriving, nanosOf, startMillis } from './Results';

/** The characters that a row shows of a value in which words were found. */
const EXCERPT = 80;
/** With more traces than this still arriving, the traffic is steady. */
const FEW_ARRIVING = 5;
/** To fill a list with requests, no more traces than this are read. */
const MOST_TRACES = 2000;
/** The traces that *Show more* adds. */
const PAGE = 100;

/** A list that only gets its newest traces replaced is read again after this time, since traces may be deleted. */
const RELOAD_MILLIS = 600_000;

/**
 * Replaces the list by the present one, without a sign of progress, if that is still wanted. Returns whether it did.
 *
 * @param changedSince no trace that ended before this time has changed, in unix milliseconds
 */
export type Refresh = (signal: AbortSignal, isWanted: () => boolean, changedSince: number) => Promise<boolean>;

/** The results of a search so far. */
interface Listed {
  answer: SearchAnswer;
  /** The query and range of the results. The old results stay until the next ones arrive. */
  query: string | undefined;
  range: Range;
  /** The range of the list, if that has been updated since the counts of `range`. */
  refreshed?: Range;
  /** The part of the range that is listed, if its newest traces are left out. */
  settled?: Range;
}

export interface SearchState extends Listed {
  running: boolean;
  /** Whether the results are still those of an earlier run. */
  isOutdated: boolean;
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
    'jobs=true',
    `excerpt=${EXCERPT}`,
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
 * @param restored is shown in place of the first run, if its search had ended with a result
 * @returns with the state, the range of the newest run, which may have no results yet
 */
export function useSearch(
  view: View,
  limit: number,
  run: number,
  restored?: SearchState,
): {
  state: SearchState;
  asked: Range;
  showMore(): void;
  refresh: Refresh;
} {
  const asked = useMemo(() => rangeOf(view), [view.q, view.since, view.start, view.end, view.order, limit, run]);
  const first = useRef(asked);
  const isComplete = restored && !restored.running && !restored.cancelled && restored.failure === undefined;
  const [crowded, setCrowded] = useState<Range>();
  const none: Listed = { answer: {}, query: view.q, range: asked };
  const request = useRequest<Listed>(
    async (signal, show) => {
      if (calculates(view.q ?? '')) {
        return none;
      }
      const list = await listOf(view, asked, limit, true, signal, (answer) => {
        if (!isCrowded(answer, view, limit)) {
          show({ ...none, answer });
        } else if (answer.traces!.length >= limit) {
          setCrowded(asked);
        }
      });
      if (view.q && list.answer.traces?.length) {
        rememberQuery(typedIn(view));
      }
      return { ...none, ...list };
    },
    [asked],
    {
      key: ['search', view.q, view.order, limit],
      initial: isComplete && asked === first.current ? { value: restored } : undefined,
      interimAfterMillis: 0,
    },
  );
  const { value, isInterim, ...loaded } = request.answer;
  // Of a search that has failed, no part is listed.
  const listed = (isInterim && loaded.failure instanceof Error && loaded.failure !== CANCELLED ? none : value) ?? none;

  const [click, setClick] = useState<{ asked: Range }>();
  const wantsMore = click?.asked === asked;
  const more = useAnswer(
    async (signal) => {
      if (wantsMore) {
        request.update({ ...listed, answer: await withNextPage(listed, view, signal) }, signal, true);
      }
    },
    [wantsMore && click],
  );
  const failure = loaded.failure ?? more.failure;
  const state: SearchState = {
    ...listed,
    crowded,
    running: loaded.running || (wantsMore && more.running),
    isOutdated: loaded.running && listed.range !== asked,
    cancelled: failure === CANCELLED,
    failure: failure === CANCELLED ? undefined : failure,
  };

  const refresh: Refresh = async (signal, isWanted, changedSince) => {
    const range = rangeOf(view);
    const list =
      (await updated(listed, view, limit, changedSince, signal)) ??
      (await listOf(view, range, limit, !view.q || listed.settled !== undefined, signal, () => {}));
    const idsOf = ({ traces = [] }: SearchAnswer) => traces.map(({ traceID }) => traceID).join();
    const applies = !signal.aborted && isWanted();
    if (applies) {
      // A new range repeats the counts above the list. With steady traffic they only follow the clock.
      const isSteady =
        list.settled || (list.answer.nextPage && (list.answer.traces ?? []).filter(isArriving).length > FEW_ARRIVING);
      const keepsRange = isSteady || idsOf(listed.answer) === idsOf(list.answer);
      request.update({ ...listed, ...list, refreshed: range, range: keepsRange ? listed.range : range }, signal);
    }
    return applies;
  };
  return { state, asked, showMore: () => setClick({ asked }), refresh };
}

/** Only whole pages are added, so that a cancelled one can be asked for again. */
async function withNextPage(
  { answer, query = '', range, settled }: Listed,
  { order }: View,
  signal: AbortSignal,
): Promise<SearchAnswer> {
  const request = { query: withKnown(query, order === 'longest'), range: settled ?? range, limit: PAGE };
  let page = answer;
  // A page is empty if earlier ones had all its traces.
  do {
    page = await pageOf({ ...request, page: page.nextPage }, signal);
  } while (page.nextPage && !page.traces?.length);
  return { ...page, traces: appended(answer, page) };
}

type List = Pick<Listed, 'answer' | 'settled'>;

/**
 * The first results of a view. `show` gets those of the first page as they are found.
 *
 * @param mayBeCrowded false if the view is known to find few traces
 */
async function listOf(
  view: View,
  range: Range,
  limit: number,
  mayBeCrowded: boolean,
  signal: AbortSignal,
  show: (soFar: SearchAnswer) => void,
): Promise<List> {
  const query = view.q ?? '';
  const request = { query: withKnown(query, view.order === 'longest'), range, limit };
  let shown = 0;
  // The newest traces of a busy server are mostly still arriving. A second request would wait behind the charts.
  if (mayBeCrowded && !hasWords(query) && !view.end && view.order !== 'longest' && (await isBusy())) {
    const earlier = await settledPage(request, 1000 * range.end, signal, (soFar) => {
      shown = soFar.traces?.length ?? 0;
      show(soFar);
    });
    // Without a next page, the list would look complete although it lacks the newest traces.
    if (earlier?.answer.nextPage) {
      return earlier;
    }
  }
  // The list must not shrink while the same traces are found again.
  const answer = await pageOf(request, signal, (soFar) => (soFar.traces?.length ?? 0) >= shown && show(soFar));
  const earlier =
    answer.nextPage && isCrowded(answer, view, limit)
      ? await settledPage(request, Math.max(...answer.traces!.map(startMillis)), signal)
      : undefined;
  return earlier ?? { answer: await filled(answer, request, query, signal), settled: undefined };
}

/** Words are searched in all attributes, so further requests are too costly to send unasked. */
function hasWords(query: string): boolean {
  return filterOf(splitExclusion(query).rest)?.some(isWords) ?? false;
}

/**
 * Updates a list of several pages, most of which are folded, by reading only the time that has changed. Undefined if
 * the whole list has to be read.
 */
async function updated(
  { answer, settled }: List,
  view: View,
  limit: number,
  changedSince: number,
  signal: AbortSignal,
): Promise<List | undefined> {
  const { traces: old = [] } = answer;
  const [query, range] = [view.q ?? '', rangeOf(view)];
  const start = Math.min(Math.floor(changedSince / 1000), range.end) - 1;
  const isOld = old.some(({ askedAt = 0 }) => Date.now() - askedAt > RELOAD_MILLIS);
  const oldest = answer.nextPage ? Math.min(...old.map(startMillis)) / 1000 : range.start;
  if (old.length <= limit || settled || answer.message || view.order === 'longest' || isOld || start <= oldest) {
    return undefined;
  }
  const newest = await pageOf({ query: withKnown(query), range: { start, end: range.end }, limit }, signal);
  const traces = appended(newest, answer).filter((one) => startMillis(one) + nanosOf(one) / 1e6 >= 1000 * range.start);
  const isTooLong = folded(traces, query).requests > Math.max(limit, folded(old, query).requests);
  return newest.nextPage || newest.message || isTooLong ? undefined : { answer: { ...answer, traces }, settled };
}

async function pageOf(request: SearchRequest, signal: AbortSignal, show?: (soFar: SearchAnswer) => void) {
  let answer: SearchAnswer = {};
  for await (answer of search(request, signal)) {
    show?.(answer);
  }
  return answer;
}

/** Adds pages until the list has as many requests as were asked for, however many of its traces are folded. */
async function filled(first: SearchAnswer, request: SearchRequest, query: string, signal: AbortSignal) {
  if (hasWords(query)) {
    return first;
  }
  let answer = first;
  for (let read = request.limit; answer.nextPage && !answer.message && read < MOST_TRACES;) {
    const found = folded(answer.traces ?? [], query).requests;
    if (found >= request.limit || found === answer.traces?.length) {
      break;
    }
    const limit = Math.min(PAGE * 5, Math.ceil(((request.limit - found) * read) / Math.max(1, found)));
    // The server may limit the size of a page. *Show more* is still there.
    const page = await pageOf({ ...request, limit, page: answer.nextPage }, signal).catch(() => undefined);
    signal.throwIfAborted();
    if (!page) {
      break;
    }
    answer = { ...page, traces: appended(answer, page) };
    read += limit;
  }
  // Background work that is all there is cannot be folded, and one page of it is enough.
  return answer.traces?.every(({ request }) => request?.background) ? first : answer;
}

function isCrowded({ traces = [] }: SearchAnswer, { order }: View, limit: number): boolean {
  return order !== 'longest' && 2 * traces.filter((one) => isArriving(one) && !one.request?.background).length > limit;
}

/**
 * The first page without the traces that are still arriving; undefined unless there was much traffic before them too.
 *
 * @param newest the start of the newest trace, in unix milliseconds
 */
async function settledPage(
  request: SearchRequest,
  newest: number,
  signal: AbortSignal,
  show?: (soFar: SearchAnswer) => void,
): Promise<List | undefined> {
  const range = { start: request.range.start, end: Math.floor(newest / 1000) - ARRIVING_SECONDS };
  const answer = range.end > range.start ? await pageOf({ ...request, range }, signal, show) : {};
  const justBefore = (answer.traces ?? []).filter(
    (trace) => !trace.request?.background && startMillis(trace) > 1000 * (range.end - ARRIVING_SECONDS),
  );
  return 2 * justBefore.length > request.limit ? { answer, settled: range } : undefined;
}

/** A trace that changes between two requests can be on both pages. */
function appended({ traces = [] }: SearchAnswer, page: SearchAnswer): FoundTrace[] {
  const known = new Set(traces.map(({ traceID }) => traceID));
  return [...traces, ...(page.traces ?? []).filter(({ traceID }) => !known.has(traceID))];
}
