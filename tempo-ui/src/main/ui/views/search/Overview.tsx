import { useMemo } from 'preact/hooks';
import type { FoundTrace } from '../../api/search';
import { measurable } from '../../api/server';
import { Problem } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { asksForRoots, FAILED, narrowed, TOP, TRACE_FAILED, wantsTraces } from '../../query/conditions';
import { selecting } from '../../query/spanFilters';
import { measures } from '../../query/stages';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import type { View } from '../../state/url';
import { densityOf, type Density } from './density';
import { Heatmap } from './Heatmap';
import { Scatter } from './Scatter';
import { WrongNow } from './WrongNow';

const TRACE_DURATION = 'trace:duration';

/**
 * The unit that a search counts: traces, unless its query asks for specific spans. `all` selects one span for
 * each; `field` is its duration, and `outcome` says whether it has failed.
 */
export function countedBy(query: string): { noun: 'trace' | 'span'; field: string; all: string; outcome: string } {
  const spans = selecting(query);
  const noun = wantsTraces(spans) ? 'trace' : 'span';
  // The index answers both of these forms, but not a mixture of them.
  return noun === 'trace' && !asksForRoots(spans)
    ? { noun, all: narrowed(spans, TOP), field: TRACE_DURATION, outcome: TRACE_FAILED.field }
    : { noun, all: spans, field: 'duration', outcome: FAILED.field };
}

/** Counts all matches of a search that lists only some, once for its chart and its summary. */
export function useDensity(view: View, range: Range, more: boolean): Answer<Density | undefined> {
  const counted = countedBy(view.q ?? '');
  const wanted = more && !measures(view.q ?? '');
  const request = useMemo(() => ({}), [wanted, counted.all, range, view.tenant]);
  const answer = useAnswer<{ request: object; density?: Density }>(
    async (signal, show) => {
      if (!wanted) {
        return { request };
      }
      const covered = await measurable(range);
      const showInterim = (density: Density) => show({ request, density });
      return { request, density: await densityOf(counted, counted.field, covered.range, signal, showInterim) };
    },
    [request],
  );
  // The first render of a new search still has the answer of the previous one.
  const isOutdated = answer.value !== undefined && answer.value.request !== request;
  const value = answer.value?.density;
  return isOutdated ? { value, running: true } : { ...answer, value };
}

/** A chart of all matches by time and duration: each trace if all are listed, else a heatmap of counts. */
export function Overview({
  traces,
  more,
  density: { value: density, running, failure },
  isListed,
  range,
  view,
}: {
  traces: FoundTrace[];
  more: boolean;
  density: Answer<Density | undefined>;
  /** Whether the search has ended. */
  isListed: boolean;
  range: Range;
  view: View;
}) {
  const counted = countedBy(view.q ?? '');
  const { field } = counted;
  const shown = !measures(view.q ?? '');
  const charted = density && { start: density.times[0]! / 1000, end: density.times.at(-1)! / 1000 };
  const { value: releases } = useReleases(charted);
  if (!shown) {
    return null;
  }
  const isCounted = more && (running || density !== undefined);
  return (
    <div class="overview">
      <div>
        {!isCounted ? (
          <Scatter traces={traces} view={view} field={TRACE_DURATION} />
        ) : density ? (
          <Heatmap density={density} noun={counted.noun} releases={releases} chosen={{ view, field }} />
        ) : (
          <div class="durations" />
        )}
        <p class="chart-key">
          <span class={isCounted ? 'all' : ''}>
            {isCounted ? `${counted.noun}s by start and duration` : 'A dot is a trace, by start and duration'}
          </span>
          <span class="failed">failed</span>
          <span>Drag over a part to see what sets it apart</span>
        </p>
        {failure !== undefined && (
          <Problem failure={failure} part={`The chart has ${density ? 'less detail' : 'only the listed traces'}`} />
        )}
      </div>
      {!view.q && !view.end && isListed && !running && (
        <WrongNow range={{ start: charted?.start ?? range.start, end: range.end }} tenant={view.tenant} />
      )}
    </div>
  );
}
