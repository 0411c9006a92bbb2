import type { Sides } from '../../api/changes';
import type { Incident } from '../../api/incidents';
import type { Release } from '../../api/releases';

import { Problem } from '../../parts/Parts';
import { boundsIn, selectionParameters, type Selection } from '../../query/selection';
import { againstOf, isEarlierTime } from '../../query/sides';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, type View } from '../../state/url';
import { densityOf, nounOf, type Density } from '../search/density';
import { Heatmap } from '../search/Heatmap';

/** The heatmap of the query with the current side marked. A drag chooses another. */
export function SidesChart({
  view,
  range,
  sides,
  releases,
  incidents,
  isCompared,
}: {
  view: View;
  range: Range;
  sides: Sides | undefined;
  releases: Release[];
  incidents: Incident[];
  /** Whether the comparison has an answer. If it fails too, its message stands for both. */
  isCompared: boolean;
}) {
  const noun = nounOf(view);
  const {
    value: density,
    running,
    failure,
  } = useAnswer<Density>(async (signal, show) => densityOf(view.q ?? '', noun, range, signal, show), [range], {
    key: ['density', view.q, noun],
    deferred: true,
  });
  if (!density?.cells.length) {
    return running ? (
      <div class="durations older" />
    ) : isCompared && failure !== undefined ? (
      <Problem failure={failure} part="No chart" />
    ) : null;
  }
  const against = againstOf(view);
  const choose = (selection: Selection) => {
    const chosen = { ...selectionParameters(density.axis, selection), basestart: undefined, baseend: undefined };
    change(
      isEarlierTime(against) ? { ...chosen, against: against === 'run' ? 'before' : against, sel: undefined } : chosen,
    );
  };
  const part = sides?.current.range ?? range;
  const bounds = boundsIn(against === 'rest' ? (view.sel ?? '') : '', density.axis.field);
  const isPart = part.start > range.start || part.end < range.end || (bounds.over ?? bounds.upTo) !== undefined;
  return (
    <>
      <Heatmap
        density={density}
        releases={releases}
        incidents={incidents}
        marked={isPart ? { from: 1000 * part.start, to: 1000 * part.end, ...bounds } : undefined}
        onSelect={choose}
      />
      {density.isEstimate && density.hasExactFailures && (
        <p class="hint below-chart">{`The chart estimates the successful ${noun}s from a sample.`}</p>
      )}
    </>
  );
}
