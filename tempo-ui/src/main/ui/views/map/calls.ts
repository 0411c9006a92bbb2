import { labelOf, type Series } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { fieldNames } from '../../api/tags';
import { valuesOf } from '../../api/traffic';
import { literalOf } from '../../api/values';
import { conditionText, ONE_PER_TRACE, queryOf, type Condition } from '../../query/conditions';
import { inTracesOf } from '../../query/spanFilters';
import type { Range } from '../../state/range';
import type { View } from '../../state/url';
import { serviceLinksOf } from './linkedServices';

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
  /** Calls that got HTTP 4xx. As between services, they do not count as failed. */
  refused: number;
  /** Whether only span links show it. Then it has no figures. */
  isLink?: boolean;
  /** The 95th percentile of the calls' duration, in seconds. */
  p95: number;
  /** The conditions that select the spans of these calls. */
  spans: Condition[];
}

export interface Graph {
  places: Place[];
  calls: Call[];
}

/** How some spans are counted as calls. */
interface Grouping {
  where: string;
  by: string[];
  find(series: Series): Call | undefined;
}

const COUNT = 'count_over_time()';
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
const NAMESPACE = 'span.db.namespace';

/** The fields that name a host, in the order of the server's `SpanTexts.host`, each with that of its port. */
const PORTS: Record<string, string> = {
  'span.server.address': 'span.server.port',
  'span.net.peer.name': 'span.net.peer.port',
  'span.peer.hostname': 'span.peer.port',
  'span.peer.service': 'span.peer.port',
};
const HOSTS = Object.keys(PORTS);
/** Other fields need a scan, so they are asked for only if some span has them. */
const IN_ROLLUPS = [NAMESPACE, HOSTS[0]];

const REFUSED = ['span.http.response.status_code', 'span.http.status_code']
  .map((code) => `(${code} >= 400 && ${code} < 500)`)
  .join(' || ');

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

/**
 * The calls between services, and to databases and other servers, in the traces that a query finds. Refusals and links
 * are in no rollup and may take longer, so `complete` adds them.
 */
export async function callsOf(
  query: string,
  range: Range,
  signal: AbortSignal,
): Promise<Graph & { complete(signal: AbortSignal): Promise<Graph> }> {
  const ask = (where: string, measure: string, by: string[], time = range, until = signal) =>
    valuesOf(`${inTracesOf(query, where)} | ${measure} by (${by.join(', ')}) with (sample=true)`, time, until);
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
    const known: Call = calls.get(key) ?? {
      from: from.key,
      to: to.key,
      count: 0,
      failed: 0,
      refused: 0,
      p95: 0,
      spans: spansOfIt,
    };
    calls.set(key, known);
    return known;
  };
  /** Adds the calls of a grouping. Returns whether some spans lack its last field. */
  const add = async ({ where, by, find }: Grouping) => {
    const [counts, times] = await Promise.all([
      ask(where, COUNT, [...by, 'status']),
      ask(where, 'quantile_over_time(duration, .95)', by),
    ]);
    for (const series of counts) {
      const found = find(series);
      if (found) {
        found.count += countIn(series);
        found.failed += labelOf(series, 'status') === 'error' ? countIn(series) : 0;
      }
    }
    for (const series of times) {
      const found = find(series);
      if (found) {
        found.p95 = Math.max(found.p95, Number(series.value ?? 0));
      }
    }
    return counts.some((series) => countIn(series) > 0 && !valueIn(series, by.at(-1)!));
  };
  /** Names calls by the first of some fields that they have. Returns the conditions for the others, if there are any. */
  const addByFirst = async (
    fields: string[],
    grouping: (lacking: Condition[], field: string) => Grouping | Promise<Grouping>,
  ) => {
    const lacking: Condition[] = [];
    for (const field of fields) {
      if (IN_ROLLUPS.includes(field) || (await fieldNames('', range)).includes(field)) {
        if (!(await add(await grouping([...lacking], field)))) {
          return undefined;
        }
        lacking.push(absent(field));
      }
    }
    return lacking;
  };
  const service = (series: Series, field = SERVICE) => place('service', valueIn(series, field));
  const databases = (lacking: Condition[], ...name: string[]): Grouping => ({
    where: [DATABASE, ...lacking.map(conditionText)].join(' && '),
    by: [SERVICE, ...SYSTEMS, ...name],
    find: (series) => {
      const fields = [SYSTEMS.find((field) => valueIn(series, field)) ?? SYSTEMS[0]!, ...name];
      const parts = fields.map((field) => valueIn(series, field));
      return parts.includes('')
        ? undefined
        : call(service(series), place('database', parts.join(' ')), [
            ...conditionsIn(series, SERVICE, ...fields),
            ...lacking,
            ...OUTSIDE_CONDITIONS,
          ]);
    },
  });
  const externals: Grouping[] = [];
  const servers = async (lacking: Condition[], host: string): Promise<Grouping> => {
    const [outside, port] = [[...lacking, ...SYSTEMS.map(absent), ...OUTSIDE_CONDITIONS], PORTS[host]!];
    const where = outside.map(conditionText).join(' && ');
    const end = Math.min(range.end, Math.floor(Date.now() / 1000) - UNDER_WAY_SECONDS);
    const settled = end > range.start ? await ask(where, COUNT, [SERVICE, host], { ...range, end }) : [];
    const find = (series: Series) =>
      valueIn(series, host) &&
      settled.some((one) => [SERVICE, host].every((field) => valueIn(one, field) === valueIn(series, field)))
        ? call(
            service(series),
            place('external', [host, port].flatMap((field) => valueIn(series, field) || []).join(':')),
            [...conditionsIn(series, SERVICE, host, port), ...outside],
          )
        : undefined;
    externals.push({ where, by: [SERVICE, port, host], find });
    return externals.at(-1)!;
  };
  const [entries] = await Promise.all([
    ask(ONE_PER_TRACE, COUNT, [SERVICE]),
    add({
      where: BETWEEN,
      by: [CALLER, SERVICE],
      find: (series) => call(service(series, CALLER), service(series), conditionsIn(series, CALLER, SERVICE)),
    }),
    addByFirst([NAMESPACE, ...HOSTS], databases).then((lacking) => lacking && add(databases(lacking))),
    addByFirst(HOSTS, servers),
  ]);
  entries.forEach((series) => (service(series).entries += countIn(series)));

  // In an order that does not depend on which answer came first.
  const sorted = <T>(map: Map<string, T>) => [...map.keys()].sort().map((key) => map.get(key)!);
  const graph = () => structuredClone({ places: sorted(places), calls: sorted(calls) });
  const failsOutside = [...calls.values()].some(({ to, failed }) => failed > 0 && places.get(to)!.kind === 'external');
  const complete = async (later: AbortSignal) => {
    const [links, ...refusals] = await Promise.all([
      serviceLinksOf(query, range, later),
      ...externals.map(({ where, by }) =>
        failsOutside ? ask(`status = error && (${REFUSED}) && ${where}`, COUNT, by, range, later) : [],
      ),
    ]);
    externals.forEach(({ find }, i) => {
      for (const series of refusals[i]!) {
        const found = find(series);
        if (found) {
          const refused = Math.min(found.failed, countIn(series));
          found.refused += refused;
          found.failed -= refused;
        }
      }
    });
    for (const { from, to, spans } of links) {
      const found = call(place('service', from), place('service', to), spans);
      found.isLink = found.count === 0;
    }
    return graph();
  };
  return { ...graph(), complete };
}

function countIn(series: Series): number {
  return Math.round(Number(series.value ?? 0));
}

/** Empty if the spans of the series lack the field. */
function valueIn(series: Series, field: string): string {
  const label = labelOf(series, field) ?? '';
  return label === 'nil' ? '' : label;
}

/** The conditions for spans that have the values of a series. */
function conditionsIn(series: Series, ...fields: string[]): Condition[] {
  return fields.map((field) =>
    labelOf(series, field) === 'nil'
      ? absent(field)
      : { field, operator: '=', value: literalOf(series.labels?.find(({ key }) => key === field)?.value) ?? 'nil' },
  );
}
