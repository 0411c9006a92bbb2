import { incidentsOf, type Incidents } from '../../api/incidents';
import type { Release } from '../../api/releases';
import { requestsOf, type Requests } from '../../api/requests';
import type { FoundTrace } from '../../api/search';
import { settled } from '../../api/settled';
import { later } from '../../parts/later';
import { Loading, Problem, Warnings } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { selecting } from '../../query/spanFilters';
import { measures } from '../../query/stages';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, type View } from '../../state/url';
import { densityOf, nounOf, type Density } from './density';
import { Heatmap } from './Heatmap';
import { Scatter } from './Scatter';

const IncidentList = later(() => import('./IncidentList').then((view) => view.IncidentList));

export interface Counts {
  density: Answer<Density | undefined>;
  /** The totals of the requests, unless the chart has them. */
  totals: Answer<Requests | undefined>;
  releases: Release[] | undefined;
  found: Answer<Incidents | undefined>;
}

/**
 * Asks at once for all that is above the list. If the traces fill only a small part of the range, releases are
 * asked for again in that part, for finer steps.
 *
 * @param more whether more traces may match than are listed
 * @param after runs while the range is still that of an earlier search
 */
export function useCounts(view: View, range: Range, more: boolean, after: Answer<unknown>): Counts {
  const density = useDensity(view, range, more, after);
  const query = view.q ?? '';
  const needsTotals = more && nounOf(view) !== 'request' && !measures(query);
  const totals = useAnswer(
    async (signal) => (needsTotals ? requestsOf(selecting(query), await settled(range), signal) : undefined),
    [range],
    { key: ['totals', query, needsTotals], after },
  );
  const part = density.value?.part;
  const { value: releases } = useReleases(more && !measures(query) ? (part ?? range) : undefined, false, after);
  const found = useAnswer(
    async (signal) => (view.q ? undefined : incidentsOf('', await settled(range), signal, { quick: true })),
    [range.start, range.end],
    { key: ['incidents', !view.q], after, inBackground: true, deferred: !view.q },
  );
  return { density, totals, releases, found };
}

/** Counts all matches of a search that lists only some, once for its chart and its summary. */
function useDensity(view: View, range: Range, more: boolean, after: Answer<unknown>): Answer<Density | undefined> {
  const noun = nounOf(view);
  const wanted = more && !measures(view.q ?? '');
  return useAnswer<Density | undefined>(
    async (signal, show) => (wanted ? densityOf(view.q ?? '', noun, await settled(range), signal, show) : undefined),
    [range],
    { key: ['density', view.q, noun, wanted], after },
  );
}

/** A chart of all matches by time and duration: each trace if all are listed, else a heatmap of counts. */
export function Overview({
  traces,
  more,
  density: { value: density, running, failure },
  releases,
  found,
  view,
}: Counts & { traces: FoundTrace[]; more: boolean; view: View }) {
  const noun = nounOf(view);
  const shown = !measures(view.q ?? '');
  const incidents = found.value?.incidents ?? [];
  if (!shown) {
    return null;
  }
  const isCounted = more && (density ? density.cells.length > 0 : running);
  return (
    <div class="overview">
      <div>
        {!isCounted ? (
          traces.length > 0 && <Scatter incidents={incidents} traces={traces} view={view} />
        ) : density ? (
          <Heatmap density={density} releases={releases} incidents={incidents} view={view} />
        ) : (
          <div class="durations">
            <Loading text="Counting …" />
          </div>
        )}
        <p class="chart-key" style={isCounted && !density ? { visibility: 'hidden' } : undefined}>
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
      {!view.q && (
        <aside class={incidents.length > 0 ? 'incidents wrong-now' : 'incidents'} aria-label="Incidents">
          <IncidentList answer={found} view={view} />
        </aside>
      )}
    </div>
  );
}
