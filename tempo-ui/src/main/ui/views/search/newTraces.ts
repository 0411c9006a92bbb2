import { useEffect, useState } from 'preact/hooks';

import { tracesOf } from '../../api/search';
import { calculates, stagesOf } from '../../query/stages';
import { pauseUntilIdle } from '../../state/clock';
import { ARRIVING_SECONDS, rangeOf } from '../../state/range';
import type { View } from '../../state/url';
import { startMillis } from './Results';
import type { SearchState } from './useSearch';

const EVERY_MILLIS = 5000;
/** Counting stops here. */
export const MANY_NEW = 50;

/** How many matching traces have come since a search whose range ends now. */
export function useNewTraces(
  { answer, query = '', range, settled, running, failure, cancelled }: SearchState,
  view: View,
): number {
  const [found, setFound] = useState(0);
  const follows = !view.end && !running && !cancelled && failure === undefined && !calculates(query);
  useEffect(() => {
    setFound(0);
    const control = new AbortController();
    const listed = answer.traces ?? [];
    // A trace may arrive some seconds after it began, but then only counts if it would head the list.
    const after =
      settled || view.order === 'longest'
        ? 1000 * range.end
        : Math.max(1000 * (range.end - 3 * ARRIVING_SECONDS), ...listed.map(startMillis));
    void (async () => {
      for (let count = 0, wait = EVERY_MILLIS; follows && count < MANY_NEW && !control.signal.aborted;) {
        await pauseUntilIdle(wait);
        const began = performance.now();
        // A listed trace may be from a clock that is ahead.
        const start = Math.floor(after / 1000);
        const since = { start, end: Math.max(start + 1, rangeOf(view).end) };
        const request = { query: stagesOf(query).spans || '{ }', range: since, limit: MANY_NEW };
        // After a failure, the next round tries again.
        const traces = await tracesOf(request, control.signal).catch(() => undefined);
        if (traces && !control.signal.aborted) {
          count = traces.filter(
            (trace) => startMillis(trace) > after && !listed.some(({ traceID }) => traceID === trace.traceID),
          ).length;
          setFound(count);
        }
        // A slow query keeps the server busy for no more than a tenth of the time.
        wait = Math.max(EVERY_MILLIS, 10 * (performance.now() - began));
      }
    })();
    return () => control.abort();
  }, [follows, range]);
  return found;
}
