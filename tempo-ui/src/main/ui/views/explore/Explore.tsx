import { useEffect, useState } from 'preact/hooks';

import { countOf, labelLiteral, labelOf, seriesOf, valuesOf, type Series } from '../../api/metrics';
import { useMeasurable } from '../../api/server';
import { fieldNames } from '../../api/tags';
import { textOf, visible } from '../../api/values';
import { Chart } from '../../parts/Chart';
import { hue } from '../../parts/colour';
import { amount, count, failedText } from '../../parts/format';
import { OnlyTheLast, Problem } from '../../parts/Parts';
import { FAILED, narrowed, type Condition } from '../../query/conditions';
import { QueryBar } from '../../query/QueryBar';
import { alsoWith, fitted, leavesSpansOpen, REQUESTS, selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, linkTo, useView, type View } from '../../state/url';
import { Explain } from './Explain';

const SERVICE = 'resource.service.name';
const COMMON: Record<string, string> = {
  [SERVICE]: 'Service',
  name: 'Operation',
  kind: 'Kind',
  status: 'Status',
  statusMessage: 'Status message',
};
const MOST = 50;

/** An overview of a query's spans, and how some of them differ from the others. */
export function Explore() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const { range, only } = useMeasurable(view, again);
  useEffect(() => {
    document.title = `${view.tab === 'explain' ? 'Explain' : 'Explore'} ${view.q ?? ''} – tempo`;
  }, [view.tab, view.q]);
  const tab = (name: string | undefined, text: string) => (
    <a href={linkTo({ ...view, tab: name })} aria-current={view.tab === name ? 'page' : undefined}>
      {text}
    </a>
  );
  return (
    <>
      <QueryBar view={view} action="Explore" onAgain={() => setAgain((n) => n + 1)} />
      <nav class="views" aria-label="Explore">
        {tab(undefined, 'Overview')}
        {tab('explain', 'Explain')}
      </nav>
      <OnlyTheLast length={only} />
      {range &&
        (view.tab === 'explain' ? <Explain view={view} range={range} /> : <Measures view={view} range={range} />)}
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
      return { rate, errors, duration, range: shown, all, failed, durations };
    },
    [spans, range, view.tenant],
  );
  const empty = value?.all === 0;
  return (
    <>
      {failure !== undefined && <Problem failure={failure} />}
      {value && (
        <div class={running ? 'charts older' : 'charts'}>
          <Chart
            title={of === 'requests' ? 'Requests' : 'Spans'}
            series={value.rate.series ?? []}
            range={value.range}
            unit="per second"
            totals={{ all: `${value.all.toLocaleString('en')} in all` }}
          />
          <Chart
            title="Errors"
            series={value.errors.series ?? []}
            range={value.range}
            unit="per second"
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
            totals={value.durations}
          />
        </div>
      )}
      {empty && !running ? (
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
        value && <Groups view={view} spans={spans} of={of} range={range} />
      )}
    </>
  );
}

interface Group {
  /** Undefined for spans without the field. */
  name?: string;
  condition?: Condition;
  spans: number;
  failed: number;
  quantiles: [number, number, number];
}

const ORDERS: Record<string, (group: Group) => number> = {
  count: (group) => group.spans,
  errors: (group) => group.failed / group.spans,
  p50: (group) => group.quantiles[0],
  p95: (group) => group.quantiles[1],
  p99: (group) => group.quantiles[2],
};

async function groupsOf(spans: string, by: string, range: Range, signal: AbortSignal): Promise<Group[]> {
  const [counts, times] = await Promise.all([
    valuesOf(`${spans} | count_over_time() by (${by === 'status' ? by : `${by}, status`})`, range, signal),
    valuesOf(`${spans} | quantile_over_time(duration, .5, .95, .99) by (${by})`, range, signal),
  ]);
  const groups = new Map<string, Group>();
  const groupOf = (series: Series) => {
    const value = series.labels?.find(({ key }) => key === by)?.value;
    const text = value === undefined || textOf(value) === 'nil' ? undefined : textOf(value);
    let group = groups.get(JSON.stringify(text));
    if (!group) {
      const literal = labelLiteral({ key: by, value });
      const condition =
        text === undefined
          ? { field: by, operator: '=', value: 'nil' }
          : literal === undefined
            ? undefined
            : { field: by, operator: '=', value: literal };
      group = { name: text, condition, spans: 0, failed: 0, quantiles: [0, 0, 0] };
      groups.set(JSON.stringify(text), group);
    }
    return group;
  };
  for (const series of counts) {
    const group = groupOf(series);
    group.spans += Number(series.value ?? 0);
    group.failed += labelOf(series, 'status') === 'error' ? Number(series.value ?? 0) : 0;
  }
  for (const series of times) {
    groupOf(series).quantiles[['0.5', '0.95', '0.99'].indexOf(labelOf(series, 'p') ?? '')] = Number(series.value ?? 0);
  }
  return [...groups.values()].filter((group) => group.spans > 0);
}

/** The same figures for each value of a field; a row links to the spans that have it. */
function Groups({ view, spans, of, range }: { view: View; spans: string; of: string; range: Range }) {
  const by = view.by ?? (view.q?.includes(SERVICE) ? 'name' : SERVICE);
  const order = ORDERS[view.order ?? ''] ? view.order! : 'count';
  const [all, setAll] = useState(false);
  const { value: names = [] } = useAnswer(() => fieldNames(view.q ?? '', range), [view.q, view.tenant]);
  const answer = useAnswer((signal) => groupsOf(spans, by, range, signal), [spans, by, range, view.tenant]);
  const found = [...(answer.value ?? [])].sort((a, b) => ORDERS[order]!(b) - ORDERS[order]!(a));
  const most = Math.max(...found.map((group) => group.spans));
  const [low, high] = [
    Math.min(...found.map(({ quantiles }) => quantiles[0] || Infinity)),
    Math.max(...found.map(({ quantiles }) => quantiles[2])),
  ];
  const place = (seconds: number) => (100 * Math.log((seconds || low) / low)) / Math.max(1, Math.log(high / low));
  const others = names.filter(
    (name) =>
      !COMMON[name] &&
      !/^(event|link|instrumentation)\.|^(trace|span|event|link|instrumentation):|uration$|^nestedSet|^root/.test(name),
  );
  const head = (key: string, text: string) => (
    <th scope="col" aria-sort={order === key ? 'descending' : undefined}>
      <button type="button" onClick={() => change({ order: key === 'count' ? undefined : key }, true)}>
        {text}
      </button>
    </th>
  );
  return (
    <section class="groups">
      <header>
        <label>
          <span>By</span>{' '}
          <select value={by} onChange={(event) => change({ by: event.currentTarget.value, order: view.order })}>
            {Object.entries(COMMON).map(([value, label]) => (
              <option value={value}>{label}</option>
            ))}
            {!COMMON[by] && !others.includes(by) && <option value={by}>{by}</option>}
            <optgroup label="Attributes">
              {others.map((name) => (
                <option value={name}>{visible(name)}</option>
              ))}
            </optgroup>
          </select>
        </label>
        <label>
          <span>Count</span>{' '}
          <select value={of} onChange={(event) => change({ of: event.currentTarget.value })}>
            <option value="requests">requests</option>
            <option value="spans">all spans</option>
          </select>
        </label>
      </header>
      {answer.failure !== undefined && <Problem failure={answer.failure} />}
      {found.length > 0 && (
        <table>
          <thead>
            <tr>
              <th scope="col">{COMMON[by] ?? visible(by)}</th>
              {head('count', of === 'requests' ? 'Requests' : 'Spans')}
              {head('errors', 'Errors')}
              {head('p50', 'p50')}
              {head('p95', 'p95')}
              {head('p99', 'p99')}
              <th scope="col" class="spread" aria-hidden="true">
                from p50 to p99
              </th>
            </tr>
          </thead>
          <tbody>
            {found.slice(0, all ? undefined : MOST).map((group) => {
              const inside = group.condition && narrowed(selecting(view.q ?? ''), group.condition);
              const counted = group.condition && narrowed(spans, group.condition);
              const name = group.name === undefined ? <em>without</em> : visible(group.name) || <em>empty</em>;
              const [p50, p95, p99] = group.quantiles;
              return (
                <tr
                  key={group.name}
                  class={by === SERVICE ? 'of-service' : ''}
                  style={by === SERVICE ? hue(group.name ?? '') : undefined}
                >
                  <th scope="row">
                    {inside ? (
                      <a
                        class={by === SERVICE ? 'service' : ''}
                        href={linkTo({ ...view, q: inside, by: undefined })}
                        title="Explore only these"
                      >
                        {name}
                      </a>
                    ) : (
                      name
                    )}
                  </th>
                  <td class="rate">
                    <i style={{ width: `${(100 * group.spans) / most}%` }} aria-hidden="true" />
                    {counted ? (
                      <a href={linkTo({ ...times(view), q: counted })} title="Show their traces">
                        {group.spans.toLocaleString('en')}
                      </a>
                    ) : (
                      <span>{group.spans.toLocaleString('en')}</span>
                    )}
                  </td>
                  <td>
                    {group.failed > 0 && counted ? (
                      <a
                        class="wrongs"
                        href={linkTo({ ...times(view), q: narrowed(counted, FAILED) })}
                        title={`Show traces with ${count(group.failed, 'error')}`}
                      >
                        {failedText(group.failed, group.spans)}
                      </a>
                    ) : (
                      <span class="none">{failedText(group.failed, group.spans)}</span>
                    )}
                  </td>
                  <td>{amount(p50, 'seconds')}</td>
                  <td>{amount(p95, 'seconds')}</td>
                  <td>
                    {counted ? (
                      <a
                        href={linkTo({ ...times(view), q: counted, order: 'longest' })}
                        title="Show the longest traces"
                      >
                        {amount(p99, 'seconds')}
                      </a>
                    ) : (
                      amount(p99, 'seconds')
                    )}
                  </td>
                  <td class="spread" aria-hidden="true">
                    <i style={{ left: `${place(p50)}%`, right: `${100 - place(p99)}%` }} />
                    <i class="most" style={{ left: `${place(p95)}%` }} />
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      )}
      {found.length > MOST && !all && (
        <button type="button" onClick={() => setAll(true)}>{`Show all ${found.length}`}</button>
      )}
    </section>
  );
}

function times({ since, start, end }: View): View {
  return { since, start, end };
}
