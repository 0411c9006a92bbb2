import { useMemo } from 'preact/hooks';
import { incidentsOf } from '../../api/incidents';
import type { FoundTrace } from '../../api/search';

import { later } from '../../parts/later';
import { Problem, Warnings } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { measures } from '../../query/stages';
import { useAnswer, type Answer } from '../../state/answer';
import { byClock } from '../../state/clock';
import type { Range } from '../../state/range';
import { change, type View } from '../../state/url';
import { densityOf, nounOf, type Density } from './density';
import { Heatmap } from './Heatmap';
import { Scatter } from './Scatter';

const IncidentList = later(() => import('./IncidentList').then((view) => view.IncidentList));
const OpenIncident = later(() => import('./IncidentList').then((view) => view.OpenIncident));

/** Counts all matches of a search that lists only some, once for its chart and its summary. */
export function useDensity(view: View, range: Range, more: boolean): Answer<Density | undefined> {
  const noun = nounOf(view);
  const wanted = more && !measures(view.q ?? '');
  const request = useMemo(() => ({}), [wanted, view.q, noun, range, view.tenant]);
  const answer = useAnswer<{ request: object; density?: Density }>(
    async (signal, show) => {
      if (!wanted) {
        return { request };
      }

      const showInterim = (density: Density) => show({ request, density });
      return { request, density: await densityOf(view.q ?? '', noun, range, signal, showInterim) };
    },
    [request],
  );
  // The first render of a new search still has the answer of the previous one.
  const isOutdated = answer.value !== undefined && answer.value.request !== request && !byClock();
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
  const noun = nounOf(view);
  const shown = !measures(view.q ?? '');
  const charted = density && { start: density.times[0]! / 1000, end: density.times.at(-1)! / 1000 };
  const { value: releases } = useReleases(charted);
  // The incidents wait for the list and the chart, and begin where the chart does.
  const isAsked = !view.q && isListed && !running;
  const searched = { start: charted?.start ?? range.start, end: range.end };
  const found = useAnswer(
    async (signal) => (isAsked ? incidentsOf('', searched, signal) : undefined),
    [isAsked, searched.start, searched.end, view.tenant],
    { inBackground: true },
  );
  const incidents = found.value?.incidents ?? [];
  const open = incidents.find(({ cause }) => cause && cause.group === view.group);
  if (!shown) {
    return null;
  }
  const isCounted = more && (density ? density.cells.length > 0 : running);
  return (
    <div class="overview">
      <div>
        {!isCounted ? (
          <Scatter incidents={incidents} traces={traces} view={view} />
        ) : density ? (
          <Heatmap density={density} releases={releases} incidents={incidents} view={view} />
        ) : (
          <div class="durations" />
        )}
        <p class="chart-key">
          <span class={isCounted ? 'all' : ''}>
            {!isCounted ? (
              'A dot is a trace, by start and duration'
            ) : noun === 'span' ? (
              'spans by start and duration'
            ) : (
              <select
                aria-label="What the chart counts"
                value={noun}
                onChange={(event) => change({ chart: event.currentTarget.value })}
              >
                <option value="request">requests by start and duration</option>
                <option value="trace">whole traces by start and duration</option>
              </select>
            )}
          </span>
          <span class="failed">failed</span>
          <span>Drag over a part to see what sets it apart</span>
        </p>
        <Warnings texts={density?.requests?.warnings} />
        {failure !== undefined && (
          <Problem failure={failure} part={`The chart has ${density ? 'less detail' : 'only the listed traces'}`} />
        )}
      </div>
      {isAsked && <IncidentList answer={found} view={view} />}
      {open && <OpenIncident incident={open} view={view} />}
    </div>
  );
}
