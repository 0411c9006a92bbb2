import { labelOf, valuesOf, type Series } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { literalOf } from '../../api/values';
import { conditionText, queryOf, type Condition } from '../../query/conditions';
import { inTracesOf } from '../../query/spanFilters';
import type { Range } from '../../state/range';
import type { View } from '../../state/url';

export interface Place {
  key: string;
  kind: 'service' | 'database' | 'external';
  name: string;
  /** How many traces begin here. */
  entries: number;
}

export interface Call {
  from: string;
  to: string;
  count: number;
  failed: number;
  /** The 95th percentile of the calls' duration, in seconds. */
  p95: number;
  /** The conditions that select the spans of these calls. */
  spans: Condition[];
}

const CALLER = `parent.${SERVICE}`;
const BETWEEN = `${CALLER} != ${SERVICE}`;
// The server's side of these calls sends no spans.
const OUTSIDE_CONDITIONS: Condition[] = [
  { field: 'kind', operator: '=', value: 'client' },
  { field: 'span:childCount', operator: '=', value: '0' },
];
const OUTSIDE = OUTSIDE_CONDITIONS.map(conditionText).join(' && ');
const SYSTEMS = ['span.db.system.name', 'span.db.system'];
const DATABASE = `${OUTSIDE} && (${SYSTEMS.map((name) => `${name} != nil`).join(' || ')})`;
const ADDRESS = 'span.server.address';
const PORT = 'span.server.port';
const OTHER = `${OUTSIDE} && ${SYSTEMS.map((name) => `${name} = nil`).join(' && ')} && ${ADDRESS} != nil`;

/** SDKs export every five seconds. Until the server's span has arrived, a call looks like an external one. */
const UNDER_WAY_SECONDS = 15;

const absent = (field: string): Condition => ({ field, operator: '=', value: 'nil' });

/** The search that finds exactly the spans that a call counts. */
export function tracesLink(call: Call, { q = '', since, start, end }: View, ...more: Condition[]): View {
  return { q: inTracesOf(q, [...call.spans, ...more].map(conditionText).join(' && ')), since, start, end };
}

/** Explores a service, or the calls to a database or another server. */
export function exploreLink(place: Place, calls: Call[], { since, start, end }: View): View {
  const spans =
    place.kind === 'service'
      ? [{ field: SERVICE, operator: '=', value: JSON.stringify(place.name) }]
      : (calls.find(({ to }) => to === place.key)?.spans ?? []).slice(1);
  return { p: 'explore', q: queryOf(spans), since, start, end };
}

/** The calls between services, and to databases and other servers, in the traces that a query finds. */
export async function callsOf(
  query: string,
  range: Range,
  signal: AbortSignal,
): Promise<{ places: Place[]; calls: Call[] }> {
  const ask = (where: string, measure: string, time = range) =>
    valuesOf(`${inTracesOf(query, where)} | ${measure}`, time, signal);
  const places = new Map<string, Place>();
  const calls = new Map<string, Call>();
  const place = (kind: Place['kind'], name: string) => {
    const key = `${kind} ${name}`;
    const known = places.get(key) ?? { key, kind, name, entries: 0 };
    places.set(key, known);
    return known;
  };
  const call = (from: Place, to: Place, spansOfIt: Condition[]) => {
    const key = `${from.key}\n${to.key}`;
    const known = calls.get(key) ?? { from: from.key, to: to.key, count: 0, failed: 0, p95: 0, spans: spansOfIt };
    calls.set(key, known);
    return known;
  };
  const condition = (series: Series, field: string): Condition => ({
    field,
    operator: '=',
    value: literalOf(series.labels?.find(({ key }) => key === field)?.value) ?? '""',
  });
  const kinds: { where: string; by: string[]; find(series: Series): Call | undefined }[] = [
    {
      where: BETWEEN,
      by: [CALLER, SERVICE],
      find: (series) => {
        const [from, to] = [labelOf(series, CALLER) ?? '', labelOf(series, SERVICE) ?? ''];
        return call(place('service', from), place('service', to), [
          condition(series, CALLER),
          condition(series, SERVICE),
        ]);
      },
    },
    {
      where: DATABASE,
      by: [SERVICE, ...SYSTEMS, 'span.db.namespace'],
      find: (series) => {
        const field = SYSTEMS.find((name) => present(labelOf(series, name)))!;
        const [from, system, namespace] = [
          labelOf(series, SERVICE) ?? '',
          labelOf(series, field) ?? '',
          labelOf(series, 'span.db.namespace'),
        ];
        const inside = present(namespace) ? condition(series, 'span.db.namespace') : absent('span.db.namespace');
        return call(place('service', from), place('database', present(namespace) ? `${system} ${namespace}` : system), [
          condition(series, SERVICE),
          condition(series, field),
          inside,
          ...OUTSIDE_CONDITIONS,
        ]);
      },
    },
    {
      where: OTHER,
      by: [SERVICE, ADDRESS, PORT],
      find: (series) => {
        const [from, address] = [labelOf(series, SERVICE) ?? '', labelOf(series, ADDRESS) ?? ''];
        const port = labelOf(series, PORT);
        const spans = [
          condition(series, SERVICE),
          condition(series, ADDRESS),
          present(port) ? condition(series, PORT) : absent(PORT),
          ...SYSTEMS.map(absent),
          ...OUTSIDE_CONDITIONS,
        ];
        return settled.some((one) => labelOf(one, SERVICE) === from && labelOf(one, ADDRESS) === address)
          ? call(place('service', from), place('external', present(port) ? `${address}:${port}` : address), spans)
          : undefined;
      },
    },
  ];
  const settledEnd = Math.min(range.end, Math.floor(Date.now() / 1000) - UNDER_WAY_SECONDS);
  const [settled, ...answers] = await Promise.all([
    settledEnd > range.start
      ? ask(OTHER, `count_over_time() by (${SERVICE}, ${ADDRESS})`, { start: range.start, end: settledEnd })
      : [],
    ask('nestedSetParent < 0', `count_over_time() by (${SERVICE})`),
    ...kinds.flatMap(({ where, by }) => [
      ask(where, `count_over_time() by (${[...by, 'status'].join(', ')})`),
      ask(where, `quantile_over_time(duration, .95) by (${by.join(', ')})`),
    ]),
  ]);
  answers[0]!.forEach(
    (series) => (place('service', labelOf(series, SERVICE) ?? '').entries += Number(series.value ?? 0)),
  );
  kinds.forEach(({ find }, i) => {
    for (const series of answers[1 + 2 * i]!) {
      const found = find(series);
      if (found) {
        found.count += Number(series.value ?? 0);
        found.failed += labelOf(series, 'status') === 'error' ? Number(series.value ?? 0) : 0;
      }
    }
    for (const series of answers[2 + 2 * i]!) {
      const found = find(series);
      if (found) {
        found.p95 = Math.max(found.p95, Number(series.value ?? 0));
      }
    }
  });
  return { places: [...places.values()], calls: [...calls.values()] };
}

function present(label: string | undefined): boolean {
  return label !== undefined && label !== 'nil';
}
