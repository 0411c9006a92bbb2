import type { Sides } from '../../api/changes';
import type { Release } from '../../api/releases';
import { measurable } from '../../api/server';
import { Problem } from '../../parts/Parts';
import { boundsIn, selectionParameters, type Selection } from '../../query/selection';
import { againstOf, isEarlierTime } from '../../query/sides';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, type View } from '../../state/url';
import { densityOf, type Density } from '../search/density';
import { Heatmap } from '../search/Heatmap';
import { countedBy } from '../search/Overview';

/** The heatmap of the query with the current side marked. A drag chooses another. */
export function SidesChart({
  view,
  range,
  sides,
  releases,
  isCompared,
}: {
  view: View;
  range: Range;
  sides: Sides | undefined;
  releases: Release[];
  /** Whether the comparison has an answer. If it fails too, its message stands for both. */
  isCompared: boolean;
}) {
  const counted = countedBy(view.q ?? '');
  const {
    value: density,
    running,
    failure,
  } = useAnswer<Density | undefined>(
    async (signal, show) => densityOf(counted, counted.field, (await measurable(range)).range, signal, show),
    [counted.all, range],
  );
  if (!density) {
    return running ? (
      <div class="durations older" />
    ) : isCompared && failure !== undefined ? (
      <Problem failure={failure} part="No chart" />
    ) : null;
  }
  const against = againstOf(view);
  const choose = (selection: Selection) => {
    const chosen = selectionParameters(counted.field, selection);
    change(isEarlierTime(against) ? { ...chosen, against, sel: undefined } : chosen);
  };
  const part = sides?.current.range ?? range;
  const bounds = boundsIn(against === 'rest' ? (view.sel ?? '') : '', counted.field);
  const isPart = part.start > range.start || part.end < range.end || (bounds.over ?? bounds.upTo) !== undefined;
  return (
    <Heatmap
      density={density}
      noun={counted.noun}
      releases={releases}
      marked={isPart ? { from: 1000 * part.start, to: 1000 * part.end, ...bounds } : undefined}
      onSelect={choose}
    />
  );
}
