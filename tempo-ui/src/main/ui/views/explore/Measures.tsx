import { useEffect, useMemo } from 'preact/hooks';
import type { Incident } from '../../api/incidents';

import { labelOf, spansIn, unitOf, type Series } from '../../api/metrics';
import { SERVICE, type Release } from '../../api/releases';
import { seriesOf } from '../../api/traffic';
import { Chart } from '../../parts/Chart';
import { amount } from '../../parts/format';
import { Loading, Problem } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { FAILED, FULL_SERVICE, narrowed, testsSingleSpans } from '../../query/conditions';
import { alsoWith, fittedSeries, leavesSpansOpen, partOf, REQUESTS, selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, linkChoosing, type View } from '../../state/url';
import { groupsOf, ORDERS, seriesFor } from './groups';
import { GroupChoices, GroupTable } from './GroupTable';
import type { Step } from './trend';

const MOST_LINES = 6;

interface Props {
  view: View;
  range: Range;
  /** The incidents that the charts mark. */
  incidents?: Incident[];
  /** Whether the charts mark the releases of a service; by default, those of all. */
  isMarked?(service: string): boolean;
}

/** Rate, errors and duration of the spans that match a query, over time and in groups. On a service's page, these are its operations. */
export function Measures({ view, range, incidents, isMarked = () => true }: Props) {
  const isOfService = view.p === 'service';
  const query = view.q ?? '';
  const of = view.of ?? (isOfService || leavesSpansOpen(query) ? 'requests' : 'spans');
  const spans = of === 'requests' ? alsoWith(query, REQUESTS) : selecting(query);
  // Rows narrow the query by the server's names, which need no join of split traces either.
  const joins = `join=${!testsSingleSpans(query)}`;
  const { value, failure, running } = useAnswer(
    async (signal) => {
      const ask = (part: Range) => seriesOf(`${spans} | rate() with (exemplars=false, ${joins})`, part, signal);
      // A range that the user has chosen stays as it is.
      const rate = await fittedSeries(range, ask, view.start ? Infinity : undefined);
      return { ...rate, part: partOf(range, rate.range), all: spansIn(rate.series[0] ?? {}, rate.range) };
    },
    [spans, range, view.tenant],
  );
  // A service that serves no requests, such as a library, has only other spans to show.
  useEffect(() => {
    if (isOfService && !view.of && value?.all === 0) {
      change({ of: 'spans' }, true);
    }
  }, [value]);
  // All else is asked for at once, and again if the spans fill only a small part of the range.
  const shown = value?.part ?? range;
  const marks = { releases: useReleases(shown).value?.filter(({ service }) => isMarked(service)), incidents };
  const namesService = query.includes(SERVICE) || query.includes(FULL_SERVICE);
  const by = view.by ?? (namesService ? 'name' : SERVICE);
  const order = ORDERS[view.order ?? ''] ? view.order! : 'count';
  const grouped = useAnswer(
    async (signal) => ({ by, range: shown, groups: await groupsOf(spans, by, shown, signal) }),
    [spans, by, shown],
  );
  const groups = useMemo(
    () => [...(grouped.value?.groups ?? [])].sort((a, b) => ORDERS[order]!(b) - ORDERS[order]!(a)),
    [grouped.value, order],
  );
  const errors = useSeries(view.by ? undefined : `${narrowed(spans, FAILED)} | rate() with (${joins})`, shown);
  const durations = useSeries(
    view.by ? undefined : `${spans} | quantile_over_time(duration, .5, .95, .99) with (${joins})`,
    shown,
  );
  const noun = of === 'requests' ? 'Served' : 'Spans';
  const title = of !== 'requests' ? 'Spans' : namesService ? 'Served requests' : 'Served by all services';
  // Once the user has chosen a field, the charts have a line for each of the first rows.
  const lines = (measure: keyof Step) =>
    groups
      .filter(({ steps, failed }) => steps.size > 0 && (failed > 0 || measure !== 'failing'))
      .slice(0, MOST_LINES)
      .map((group) => seriesFor(group, grouped.value!.by, measure));
  return (
    <>
      {!value && running && <Loading text="Counting …" />}
      {failure !== undefined && <Problem failure={failure} />}
      {value && (
        <div class={running ? 'charts older' : 'charts'}>
          {view.by ? (
            <>
              <Chart title={title} series={lines('rate')} range={value.range} unit="per second" {...marks} />
              <Chart title="Errors" series={lines('failing')} range={value.range} unit="per second" {...marks} />
              <Chart title="Duration, p95" series={lines('p95')} range={value.range} unit="seconds" {...marks} />
            </>
          ) : (
            <>
              <Chart
                title={title}
                series={value.series}
                range={value.range}
                unit="per second"
                {...marks}
                totals={{ all: `${value.all.toLocaleString('en')} in all` }}
              />
              <Measure
                title="Errors"
                answer={errors}
                {...marks}
                bad
                totalsOf={([series = {}], part) => {
                  const failed = spansIn(series, part);
                  return {
                    all: `${failed.toLocaleString('en')} in all · ${amount(failed / Math.max(1, value.all), 'share')}`,
                  };
                }}
              />
              <Measure
                title="Duration"
                answer={durations}
                {...marks}
                totalsOf={(series) =>
                  Object.fromEntries(
                    series.map((one) => [
                      `p${Math.round(100 * Number(labelOf(one, 'p')))}`,
                      amount(one.overall ?? 0, 'seconds'),
                    ]),
                  )
                }
              />
            </>
          )}
        </div>
      )}
      {value?.all === 0 && !running ? (
        <div class="nothing">
          <h1>{of === 'requests' ? 'No requests in this time' : 'No span matches in this time'}</h1>
          <a
            class="button"
            href={linkChoosing(of === 'requests' ? { of: 'spans' } : { since: '1d', start: undefined, end: undefined })}
          >
            {of === 'requests' ? 'Show all spans' : 'Show the last day'}
          </a>
        </div>
      ) : (
        value && (
          <section class={grouped.running ? 'groups older' : 'groups'}>
            {!isOfService && <GroupChoices view={view} by={by} of={of} range={range} />}
            {grouped.failure !== undefined && <Problem failure={grouped.failure} part="No table" />}
            {grouped.value && groups.length > 0 && (
              <GroupTable {...grouped.value} view={view} groups={groups} order={order} spans={spans} noun={noun} />
            )}
          </section>
        )
      )}
    </>
  );
}

function useSeries(query: string | undefined, range: Range) {
  return useAnswer(
    async (signal) =>
      query ? { range, unit: unitOf(query), series: (await seriesOf(query, range, signal)).series ?? [] } : undefined,
    [query, range],
  );
}

interface MeasureProps {
  title: string;
  answer: ReturnType<typeof useSeries>;
  releases: Release[] | undefined;
  incidents: Incident[] | undefined;
  bad?: boolean;
  totalsOf(series: Series[], range: Range): Record<string, string>;
}

/** A chart that loads and fails on its own. */
function Measure({ answer: { value, failure }, totalsOf, ...chart }: MeasureProps) {
  return value ? (
    <Chart {...chart} {...value} totals={totalsOf(value.series, value.range)} />
  ) : (
    <div class="chart">
      {failure === undefined ? (
        <p class="hint">{`${chart.title} …`}</p>
      ) : (
        <Problem failure={failure} part={chart.title} />
      )}
    </div>
  );
}
