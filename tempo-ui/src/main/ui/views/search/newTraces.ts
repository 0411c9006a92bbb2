import { useEffect, useState } from 'preact/hooks';

import { tracesOf } from '../../api/search';
import { calculates, stagesOf } from '../../query/stages';
import { pauseUntilIdle } from '../../state/clock';
import { ARRIVING_SECONDS, rangeOf } from '../../state/range';
import type { View } from '../../state/url';
import { startMillis } from './Results';
import type { SearchState } from './useSearch';

const EVERY_MILLIS = 5000;
/** For a list that updates itself. */
const QUIET_EVERY_MILLIS = 2000;
/** Counting stops here. */
export const MANY_NEW = 50;
/** With no more new traces than this, the traffic of a crowded list has died down. */
const FEW_NEW = 5;
/** A pointer that has rested for longer is not about to click a row. */
const AIMING_MILLIS = 1500;

let movedAt = -Infinity;
addEventListener('pointermove', () => (movedAt = performance.now()), { passive: true });

/** Whether moving the rows would disturb the user. A pointer that only rests on them, as beside a terminal, does not. */
function isInUse(): boolean {
  return (
    document.querySelector('main')!.scrollTop > 0 ||
    (performance.now() - movedAt < AIMING_MILLIS &&
      document.querySelector('.found:hover, .durations:hover') !== null) ||
    document.querySelector('.durations .selected, dialog[open]') !== null ||
    Boolean(getSelection()?.anchorNode?.parentElement?.closest('.found') && getSelection()?.type === 'Range')
  );
}

/**
 * How many matching traces have come since a search whose range ends now.
 *
 * @param limit the number of traces that a search lists at first
 * @param update repeats the search. It is called in place of counting if the list is quiet
 */
export function useNewTraces(
  { answer, query = '', range, settled, running, failure, cancelled }: SearchState,
  view: View,
  limit: number,
  update: () => void,
): number {
  const [found, setFound] = useState(0);
  const follows = !view.end && !running && !cancelled && failure === undefined && !calculates(query);
  useEffect(() => {
    setFound(0);
    const control = new AbortController();
    const listed = answer.traces ?? [];
    const isByTime = view.order !== 'longest';
    const mayUpdate = isByTime && !view.arriving && listed.length <= limit;
    // A trace may arrive long after it began, and then only counts if it would be in the list. Without a query, a
    // search ends with the newest traces; with one, it may have to scan its whole range.
    const onlyLater = settled || (!isByTime && (Boolean(answer.nextPage) || listed.length >= limit));
    const from = onlyLater ? range.end : query ? range.end - 3 * ARRIVING_SECONDS : range.start;
    const after = onlyLater ? 1000 * from : answer.nextPage ? Math.min(...listed.map(startMillis)) : 0;
    const shortest = mayUpdate && !settled && listed.length > 0 ? QUIET_EVERY_MILLIS : EVERY_MILLIS;
    void (async () => {
      for (let count = 0, wait = shortest; follows && count < MANY_NEW && !control.signal.aborted;) {
        await pauseUntilIdle(wait);
        const began = performance.now();
        const start = Math.max(from, range.start);
        const since = { start, end: Math.max(start + 1, rangeOf(view).end) };
        const request = { query: stagesOf(query).spans || '{ }', range: since, limit: MANY_NEW };
        // After a failure, the next round tries again.
        const traces = await tracesOf(request, control.signal).catch(() => undefined);
        if (traces && !control.signal.aborted) {
          count = traces.filter(
            (trace) => startMillis(trace) > after && !listed.some(({ traceID }) => traceID === trace.traceID),
          ).length;
          if (count > 0 && (listed.length === 0 || (mayUpdate && (!settled || count <= FEW_NEW) && !isInUse()))) {
            return update();
          }
          setFound(count);
        }
        // A slow query keeps the server busy for no more than a tenth of the time.
        wait = Math.max(shortest, 10 * (performance.now() - began));
      }
    })();
    return () => control.abort();
  }, [follows, range]);
  return found;
}
