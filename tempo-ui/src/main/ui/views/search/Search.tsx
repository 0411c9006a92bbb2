import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { DownloadCsv } from '../../parts/DownloadCsv';
import { Copy } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { calculates, measures } from '../../query/stages';
import { useTicks } from '../../state/clock';
import { useBannerForMessage } from '../../state/missing';
import { rangeOf, type Range } from '../../state/range';
import { addressOf, change, linkTo, useView, type View } from '../../state/url';
import { later } from '../../parts/later';
import { typedIn } from '../../state/chosen';
import { AddColumn } from './Columns';
import { folded } from './folding';
import { useFollowing } from './following';
import { leaveResults, takeResults } from './lastResults';
import { Overview, useCounts } from './Overview';
import { Results, newestFirst } from './Results';
import { Summary } from './Summary';
import { tableOf } from './table';
import { useSearch } from './useSearch';

const NoResults = later(() => import('./NoResults').then((view) => view.NoResults));
const Clear = later(() => import('./Clear').then((view) => view.Clear));
const QueryChart = later(() => import('./QueryChart').then((view) => view.QueryChart));

const LIMIT = 50;
/** A range that ended less than so many seconds ago may still get spans. */
const RECENT_SECONDS = 30;

export function Search() {
  const view = useView();

  const query = view.q ?? '';
  const limit = Number(view.limit) || LIMIT;
  const [runs, setRuns] = useState(0);
  const [chosen, setChosen] = useState<string[]>([]);
  const [restored] = useState(takeResults);
  const { state, asked, showMore, refresh } = useSearch(view, limit, runs, restored?.state);
  const { answer, range, settled, running, cancelled, failure } = state;
  const answered = { ...view, q: state.query };
  // The chart does not wait for the list, unless a query may find so few traces that there is nothing to count.
  const isAhead = running && (!query || state.crowded === asked);
  const [charted, chartedRange] = isAhead ? [view, asked] : [answered, range];
  // The charts and totals follow the clock.
  const ticks = useTicks();
  const ticksOfSearch = useMemo(() => ticks, [chartedRange]);
  const present = useMemo(() => (ticks === ticksOfSearch ? chartedRange : rangeOf(view)), [chartedRange, ticks]);
  const again = () => setRuns((n) => n + 1);
  const [paused, setPaused] = useState(restored?.paused ?? false);
  // Another search begins to follow again.
  const first = useRef(asked);
  useEffect(() => setPaused((old) => old && asked === first.current), [asked]);
  const isOpenEnded = rangeOf(view).end > Date.now() / 1000 - RECENT_SECONDS;
  const follows = isOpenEnded && !running && !cancelled && failure === undefined && !calculates(query);
  const isHeld = useFollowing(state, follows && !paused, refresh);
  useLayoutEffect(() => {
    if (restored) {
      document.querySelector('main')!.scrollTop = restored.scrollTop;
      [...document.querySelectorAll<HTMLElement>('.found a')]
        .find((link) => link.getAttribute('href') === restored.link)
        ?.focus({ preventScroll: true });
    }
  }, []);
  const leave = (link: string) =>
    leaveResults({
      address: location.search,
      state,
      scrollTop: document.querySelector('main')!.scrollTop,
      link,
      paused,
    });
  useEffect(() => {
    document.title = query ? `${view.label ?? typedIn(view)} – tempo` : 'tempo';
  }, [query, view.label, view.typed]);

  const traces = useMemo(
    () => (view.order === 'longest' ? (answer.traces ?? []) : newestFirst(answer.traces ?? [])),
    [answer.traces, view.order],
  );
  const more =
    settled !== undefined ||
    answer.nextPage !== undefined ||
    ((running || Boolean(cancelled)) && traces.length >= limit);
  const after = { running: state.isOutdated && !isAhead };
  const counts = useCounts(charted, present, isAhead || (more && traces.length > 0), after);
  // The counts may arrive before the list. Those of a few traces wait, since the list then replaces them by dots.
  const hasEarlyParts =
    isAhead &&
    traces.length === 0 &&
    ((!counts.density.running && (counts.density.value?.total ?? 0) > limit) ||
      (!counts.found.running && Boolean(counts.found.value?.incidents.length)));
  // The older trace is the baseline, in whatever order they were ticked.
  const [newer, older] = newestFirst(traces.filter(({ traceID }) => chosen.includes(traceID)));
  const { completedJobs = 0, totalJobs = 0 } = answer.metrics ?? {};

  // After *Show more*, the list is longer than its limit.
  const withAllRows = () => {
    const { requests } = folded(traces, state.query ?? '');
    return requests > limit ? { ...view, limit: String(requests) } : view;
  };

  const limits = useBannerForMessage(answer.message);
  const status = cancelled ? (
    <span>The search was cancelled before it had looked everywhere.</span>
  ) : (
    !running && answer.message && <span>{`The list is partial${limits && `: ${limits}`}.`}</span>
  );
  return (
    <>
      <QueryBar view={view} action="Search" failure={failure} onAgain={again} />
      <div class={running ? 'progress running' : 'progress'} aria-hidden="true">
        <i style={{ width: `${totalJobs > 0 ? Math.max(4, (100 * completedJobs) / totalJobs) : 30}%` }} />
      </div>
      {measures(query) && <QueryChart query={query} range={present} after={after} />}
      {traces.length === 0 && status && <div class="summary">{status}</div>}
      {(traces.length > 0 || hasEarlyParts) && (
        <Overview traces={traces} more={more || hasEarlyParts} {...counts} view={hasEarlyParts ? view : answered} />
      )}
      {traces.length > 0 && (
        <>
          <div class="summary">
            <Summary traces={traces} more={more} counts={counts} view={answered} />
            {status}
            {isHeld && <span class="hint held">Not updated while you point or scroll</span>}
            {newer && (
              <a class="button" href={linkTo({ ...view, p: 'compare', a: older?.traceID, b: newer.traceID })}>
                {older ? 'Compare both' : 'Compare with a typical one'}
              </a>
            )}
            {isOpenEnded && (
              <button
                type="button"
                class={paused ? 'main pause' : 'quiet pause'}
                onClick={() => (paused ? again() : setPaused(true))}
              >
                {paused ? 'Resume' : 'Pause'}
              </button>
            )}
            <AddColumn view={view} />
            <Copy
              text={() => fixedAddress(withAllRows(), settled ?? state.refreshed ?? range)}
              label="Copy a link to these results, with fixed times"
            >
              Copy link
            </Copy>
            <DownloadCsv
              name="traces"
              table={() => tableOf(traces, state.query ?? '')}
              isPartial={running || !!status}
            />
            <label>
              <span class="unseen">Order</span>
              <select value={view.order ?? ''} onChange={(event) => change({ order: event.currentTarget.value })}>
                <option value="">Newest first</option>
                <option value="longest">Longest first</option>
              </select>
            </label>
          </div>
          <Results traces={traces} view={answered} chosen={chosen} onChoose={setChosen} onOpen={leave} />
        </>
      )}
      {answer.nextPage !== undefined && (
        <p class="more">
          <button
            type="button"
            disabled={running}
            onClick={() => {
              // An update would bring back the first page.
              setPaused(true);
              showMore();
            }}
          >
            {answer.message ? 'Search further' : 'Show more'}
          </button>
        </p>
      )}
      {traces.length > 0 && <Clear />}
      {traces.length === 0 && !running && !status && failure === undefined && !calculates(query) && (
        <NoResults view={view} range={range} onSpans={again} />
      )}
    </>
  );
}

function fixedAddress(view: View, range: Range): string {
  return new URL(
    addressOf({ ...view, since: undefined, start: String(range.start), end: String(range.end), owntime: undefined }),
    location.href,
  ).href;
}
