import { useEffect, useMemo, useState } from 'preact/hooks';

import { labelOf } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { useMeasurable } from '../../api/server';
import { countOf, seriesOf, valuesOf } from '../../api/traffic';
import { Chart } from '../../parts/Chart';
import { amount } from '../../parts/format';
import { OnlyTheLast, Problem } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { FAILED, narrowed } from '../../query/conditions';
import { QueryBar } from '../../query/QueryBar';
import { alsoWith, fitted, leavesSpansOpen, REQUESTS, selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, useView, type View } from '../../state/url';
import { groupsOf, ORDERS, seriesFor } from './groups';
import { GroupChoices, GroupTable } from './GroupTable';
import type { Step } from './trend';

const MOST_LINES = 6;

/** An overview of a query's spans. */
export function Explore() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const { range, only } = useMeasurable(view, again);
  useEffect(() => {
    document.title = `Explore ${view.q ?? ''} – tempo`;
  }, [view.q]);
  return (
    <>
      <QueryBar view={view} action="Explore" onAgain={() => setAgain((n) => n + 1)} />

      <OnlyTheLast length={only} />
      {range && <Measures view={view} range={range} />}
    </>
  );
}

/** Rate, errors and duration of the spans that match a query. */
function Measures({ view, range }: { view: View; range: Range }) {
  const query = view.q ?? '';
  const of = view.of ?? (leavesSpansOpen(query) ? 'requests' : 'spans');
  const spans = of === 'requests' ? alsoWith(query, REQUESTS) : selecting(query);
  const { value, failure, running } = useAnswer(
    async (signal) => {
      const [failing, quantiles] = [narrowed(spans, FAILED), `${spans} | quantile_over_time(duration, .5, .95, .99)`];
      // A range that the user has chosen stays as it is.
      const shown = view.start ? range : await fitted(spans, range, signal);
      const [rate, errors, duration, all, failed, overall] = await Promise.all([
        seriesOf(`${spans} | rate()`, shown, signal),
        seriesOf(`${failing} | rate()`, shown, signal),
        seriesOf(quantiles, shown, signal),
        countOf(spans, range, signal),
        countOf(failing, range, signal),
        valuesOf(quantiles, range, signal),
      ]);
      const durations = Object.fromEntries(
        overall.map((one) => [
          `p${Math.round(100 * Number(labelOf(one, 'p')))}`,
          amount(Number(one.value ?? 0), 'seconds'),
        ]),
      );
      return { spans, rate, errors, duration, range: shown, all, failed, durations };
    },
    [spans, range, view.tenant],
  );
  const { value: releases } = useReleases(value?.range);
  const by = view.by ?? (query.includes(SERVICE) ? 'name' : SERVICE);
  const order = ORDERS[view.order ?? ''] ? view.order! : 'count';
  const grouped = useAnswer(
    async (signal) =>
      value && { by, range: value.range, groups: await groupsOf(value.spans, by, range, value.range, signal) },
    [value, by],
  );
  const groups = useMemo(
    () => [...(grouped.value?.groups ?? [])].sort((a, b) => ORDERS[order]!(b) - ORDERS[order]!(a)),
    [grouped.value, order],
  );
  const noun = of === 'requests' ? 'Requests' : 'Spans';
  // Once the user has chosen a field, the charts have a line for each of the first rows.
  const lines = (measure: keyof Step) =>
    groups
      .filter(({ steps, failed }) => steps.size > 0 && (failed > 0 || measure !== 'failing'))
      .slice(0, MOST_LINES)
      .map((group) => seriesFor(group, grouped.value!.by, measure));
  return (
    <>
      {failure !== undefined && <Problem failure={failure} />}
      {value && (
        <div class={running ? 'charts older' : 'charts'}>
          {view.by && grouped.value ? (
            <>
              <Chart title={noun} series={lines('rate')} range={value.range} unit="per second" releases={releases} />
              <Chart
                title="Errors"
                series={lines('failing')}
                range={value.range}
                unit="per second"
                releases={releases}
              />
              <Chart
                title="Duration, p95"
                series={lines('p95')}
                range={value.range}
                unit="seconds"
                releases={releases}
              />
            </>
          ) : (
            <>
              <Chart
                title={noun}
                series={value.rate.series ?? []}
                range={value.range}
                unit="per second"
                releases={releases}
                totals={{ all: `${value.all.toLocaleString('en')} in all` }}
              />
              <Chart
                title="Errors"
                series={value.errors.series ?? []}
                range={value.range}
                unit="per second"
                releases={releases}
                bad
                totals={{
                  all: `${value.failed.toLocaleString('en')} in all · ${amount(value.failed / Math.max(1, value.all), 'share')}`,
                }}
              />
              <Chart
                title="Duration"
                series={value.duration.series ?? []}
                range={value.range}
                unit="seconds"
                releases={releases}
                totals={value.durations}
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
            href={linkTo({
              ...view,
              ...(of === 'requests' ? { of: 'spans' } : { since: '1d', start: undefined, end: undefined }),
            })}
          >
            {of === 'requests' ? 'Show all spans' : 'Show the last day'}
          </a>
        </div>
      ) : (
        value && (
          <section class={grouped.running ? 'groups older' : 'groups'}>
            <GroupChoices view={view} by={by} of={of} range={range} />
            {grouped.failure !== undefined && <Problem failure={grouped.failure} />}
            {grouped.value && groups.length > 0 && (
              <GroupTable {...grouped.value} view={view} groups={groups} order={order} spans={spans} noun={noun} />
            )}
          </section>
        )
      )}
    </>
  );
}
