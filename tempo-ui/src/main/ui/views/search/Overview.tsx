import type { FoundTrace } from '../../api/search';
import { measurable } from '../../api/server';
import { useReleases } from '../../parts/ReleaseMarks';
import { asksForRoots, FAILED, narrowed, TOP, wantsTraces } from '../../query/conditions';
import { selecting } from '../../query/spanFilters';
import { measures } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import type { View } from '../../state/url';
import { densityOf } from './density';
import { Heatmap } from './Heatmap';
import { Scatter } from './Scatter';

const TRACE_DURATION = 'trace:duration';

/**
 * The unit that a search counts: traces, unless its query asks for specific spans. The queries select one span for
 * each, and for each failed one. A trace has failed if its root has.
 */
export function countedBy(query: string): { noun: 'trace' | 'span'; field: string; all: string; failed: string } {
  const spans = selecting(query);
  const noun = wantsTraces(spans) ? 'trace' : 'span';
  // The index answers both of these forms, but not a mixture of them.
  const [all, field] =
    noun === 'trace' && !asksForRoots(spans) ? [narrowed(spans, TOP), TRACE_DURATION] : [spans, 'duration'];
  return { noun, field, all, failed: narrowed(all, FAILED) };
}

/** A chart of all matches by time and duration: each trace if all are listed, else a heatmap of counts. */
export function Overview({
  traces,
  more,
  range,
  view,
}: {
  traces: FoundTrace[];
  more: boolean;
  range: Range;
  view: View;
}) {
  const counted = countedBy(view.q ?? '');
  const { field } = counted;
  const shown = !measures(view.q ?? '');
  const { value: density, running } = useAnswer(
    async (signal) => (more && shown ? densityOf(counted, field, (await measurable(range)).range, signal) : undefined),
    [more, shown, counted.all, range, view.tenant],
  );
  const { value: releases } = useReleases(
    density && { start: density.times[0]! / 1000, end: density.times.at(-1)! / 1000 },
  );
  if (!shown) {
    return null;
  }
  if (more && density) {
    return <Heatmap density={density} noun={counted.noun} releases={releases} chosen={{ view, field }} />;
  }
  return more && running ? <div class="durations" /> : <Scatter traces={traces} view={view} field={TRACE_DURATION} />;
}
