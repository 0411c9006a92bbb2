import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Incident } from '../../api/incidents';

import { labelOf, occupied, type Series } from '../../api/metrics';
import { SERVICE, type Release } from '../../api/releases';
import { isBusy } from '../../api/settled';
import { seriesOf } from '../../api/splitRequests';
import { Chart } from '../../parts/Chart';
import { amount } from '../../parts/format';
import { Loading, Problem } from '../../parts/Parts';
import { atLeast } from '../../query/selection';
import { useReleases } from '../../parts/ReleaseMarks';
import { FULL_SERVICE, narrowed } from '../../query/conditions';
import {
  alsoWith,
  failedAmong,
  fittedAnswer,
  leavesSpansOpen,
  partOf,
  REQUESTS,
  selecting,
} from '../../query/spanFilters';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkChoosing, linkTo, type View } from '../../state/url';
import { groupsOf, joinHint, ORDERS, seriesFor } from './groups';
import { GroupChoices, GroupTable } from './GroupTable';
import { totalsOf } from './totals';
import { TraceScopeOffer } from './TraceScopeOffer';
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
  const wanted = view.of ?? (isOfService || leavesSpansOpen(query) ? 'requests' : 'spans');
  const spansOf = (of: string) => (of === 'requests' ? alsoWith(query, REQUESTS) : selecting(query));
  const namesService = query.includes(SERVICE) || query.includes(FULL_SERVICE);
  const by = view.by ?? (namesService ? 'name' : SERVICE);
  const key = [query, wanted, view.of, by];
  const totals = useAnswer(
    async (signal) => {
      const measure = async (of: string) => {
        const spans = spansOf(of);
        const ask = async (part: Range) => {
          const { groups, rates } = await groupsOf(spans, by, part, signal);
          return { groups, ...(await totalsOf(spans, rates, part, signal)) };
        };
        // A range that the user has chosen stays as it is.
        const shortest = view.start ? Infinity : undefined;
        const fitted = await fittedAnswer(range, ask, ({ rate }, part) => occupied([rate], part), shortest);
        return { ...fitted.answer, of, spans, by, range: fitted.range, part: partOf(range, fitted.range) };
      };
      const measured = await measure(wanted);
      // A service that serves no requests, such as a library, has only other spans to show.
      return isOfService && !view.of && measured.all === 0 ? measure('spans') : measured;
    },
    [range],
    { key: ['totals', ...key] },
  );
  const { value, failure, running } = totals;
  const of = isOfService && value ? value.of : wanted;
  const spans = spansOf(of);
  // All else is asked for at once, and again if the spans fill only a small part of the range.
  const shown = value?.part ?? range;
  const marks = { releases: useReleases(shown).value?.filter(({ service }) => isMarked(service)), incidents };
  const order = ORDERS[view.order ?? ''] ? view.order! : 'count';
  const grouped = useAnswer(
    async (signal) =>
      value && { by: value.by, range: value.range, spans: value.spans, groups: await value.groups(signal) },
    [value],
    { key: ['groups', ...key], after: totals },
  );
  const groups = useMemo(
    () => [...(grouped.value?.groups ?? [])].sort((a, b) => ORDERS[order]!(b) - ORDERS[order]!(a)),
    [grouped.value, order],
  );
  // The examples of grouped series are rarely failures, so these need their own query. It reads all traces with errors,
  // which a busy server is spared until the user turns to the charts.
  const [isPointedAt, setPointedAt] = useState(false);
  const { value: examples } = useAnswer(
    async (signal) => {
      if (view.by || !value?.failed || (!isPointedAt && (await isBusy()))) {
        return undefined;
      }
      const failures = `${narrowed(value.spans, failedAmong(value.spans))} | rate() with (${joinHint(value.spans)})`;
      const { series } = await seriesOf(failures, value.range, signal);
      return { spans: value.spans, exemplars: series?.[0]?.exemplars };
    },
    [value, isPointedAt],
    { key: ['examples', ...key, !view.by], after: totals, inBackground: true },
  );
  const point = () => examples || setPointedAt(true);
  const exemplars = examples?.spans === value?.spans ? examples?.exemplars : undefined;
  const [rate, failing] = useMemo(
    () => (value?.all ? [[value.rate], [{ ...value.failing, exemplars }]] : [[], []]),
    [value, exemplars],
  );
  // Quantiles of groups cannot be combined, so those of all spans need their own query.
  const durations = useAnswer(
    async (signal) => {
      const quantiles = `${spans} | quantile_over_time(duration, .5, .95, .99) with (${joinHint(spans)})`;
      return view.by ? undefined : { range: shown, series: (await seriesOf(quantiles, shown, signal)).series ?? [] };
    },
    [shown],
    { key: ['durations', spans, !view.by] },
  );
  const noun = of === 'requests' ? 'Served' : 'Spans';
  const title = of !== 'requests' ? 'Spans' : namesService ? 'Served requests' : 'Served by all services';
  // Once the user has chosen a field, the charts have a line for each of the first rows.
  const lines = (measure: keyof Step) =>
    groups
      .filter(({ steps, failed }) => steps.size > 0 && (failed > 0 || measure !== 'failing'))
      .slice(0, MOST_LINES)
      .map((group) => seriesFor(group, grouped.value!.by, measure));
  const total = (q: string, text: string) => ({
    all: <a href={linkTo({ q, since: view.since, start: view.start, end: view.end })}>{text}</a>,
  });
  return (
    <>
      {!value && running && <Loading text="Counting …" />}
      {failure !== undefined && <Problem failure={failure} />}
      {value && (
        <div class={running ? 'charts older' : 'charts'} onPointerEnter={point} onFocusCapture={point}>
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
                series={rate}
                range={value.range}
                unit="per second"
                {...marks}
                totals={total(value.spans, `${value.all.toLocaleString('en')} in all`)}
              />
              <Chart
                title="Errors"
                series={failing}
                range={value.range}
                unit="per second"
                {...marks}
                bad
                totals={total(
                  narrowed(value.spans, failedAmong(value.spans)),
                  `${value.failed.toLocaleString('en')} in all · ${amount(value.failed / Math.max(1, value.all), 'share')}`,
                )}
              />
              <Durations
                answer={durations}
                link={(seconds, text) => total(narrowed(value.spans, atLeast(seconds)), text).all}
                {...marks}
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
        // After a failure, the user may choose another field.
        (value || (view.by && failure !== undefined)) && (
          <section class={running || grouped.running ? 'groups older' : 'groups'}>
            {(!isOfService || view.of) && <GroupChoices view={view} by={by} of={of} range={range} />}
            {grouped.failure !== undefined && <Problem failure={grouped.failure} part="No table" />}
            {grouped.value && groups.length > 0 && (
              <>
                <TraceScopeOffer {...grouped.value} key={`${grouped.value.by} ${grouped.value.spans}`} />
                <GroupTable {...grouped.value} view={view} groups={groups} order={order} noun={noun} />
              </>
            )}
          </section>
        )
      )}
    </>
  );
}

interface DurationsProps {
  answer: Answer<{ range: Range; series: Series[] } | undefined>;
  /** A link to the spans that took at least so long. */
  link(seconds: number, text: string): ComponentChildren;
  releases: Release[] | undefined;
  incidents: Incident[] | undefined;
}

/** The chart of the quantiles, which loads and fails on its own. */
function Durations({ answer: { value, failure }, link, ...marks }: DurationsProps) {
  const totals = value?.series.map((one) => [
    `p${Math.round(100 * Number(labelOf(one, 'p')))}`,
    link(one.overall ?? 0, amount(one.overall ?? 0, 'seconds')),
  ]);
  return value ? (
    <Chart title="Duration" unit="seconds" {...value} {...marks} totals={Object.fromEntries(totals!)} />
  ) : (
    <div class="chart">
      {failure === undefined ? <p class="hint">Duration …</p> : <Problem failure={failure} part="Duration" />}
    </div>
  );
}
