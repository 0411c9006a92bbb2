import { labelOf, type Series } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { fieldNames } from '../../api/tags';
import { askMetrics } from '../../api/traffic';
import { literalOf } from '../../api/values';
import { count } from '../../parts/format';
import { conditionText, ONE_PER_TRACE, queryOf, type Condition } from '../../query/conditions';
import { inTracesOf } from '../../query/spanFilters';
import { reportNote } from '../../state/partial';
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

/** So many of the calls: up to half of them those with the most errors, the others the busiest. */
export function mainCalls(calls: Call[], most: number): Set<Call> {
  const failing = calls.filter(({ failed }) => failed > 0).sort((a, b) => b.failed - a.failed);
  const busy = [...calls].sort((a, b) => b.count - a.count);
  return new Set([...new Set([...failing.slice(0, most / 2), ...busy])].slice(0, most));
}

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
 * The calls between services, and to databases and other servers, in the traces that a query finds. The graph grows in
 * steps, which `show` gets: refusals and links are in no rollup, and may take much longer.
 */
export async function callsOf(
  query: string,
  range: Range,
  signal: AbortSignal,
  show: (interim: Graph) => void,
): Promise<Graph> {
  let isPartial = false;
  const ask = async (where: string, measure: string, by: string[], time = range) => {
    const q = `${inTracesOf(query, where)} | ${measure} by (${by.join(', ')}) with (sample=true)`;
    const { series = [], message } = await askMetrics({ q, ...time }, signal);
    isPartial ||= Boolean(message);
    return series;
  };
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
    const ends = (series: Series) => `${valueIn(series, SERVICE)}\n${valueIn(series, host)}`;
    const known = new Set(settled.map(ends));
    const find = (series: Series) =>
      valueIn(series, host) && known.has(ends(series))
        ? call(service(series), place('external', addressIn(series, host)), [
            ...conditionsIn(series, SERVICE, host, port),
            ...outside,
          ])
        : undefined;
    externals.push({ where, by: [SERVICE, port, host], find });
    return externals.at(-1)!;
  };

  // In an order that does not depend on which answer came first.
  const sorted = <T>(map: Map<string, T>) => [...map.keys()].sort().map((key) => map.get(key)!);
  const hidden = new Set<string>();
  const graph = () =>
    structuredClone({
      places: sorted(places).filter(({ key }) => !hidden.has(key)),
      calls: sorted(calls).filter(({ to }) => !hidden.has(to)),
    });
  /** Rollups count the parts of a split trace, where a call between services looks like one to another server. */
  const confirm = async (doubtful: Place[]) => {
    doubtful.forEach(({ key }) => hidden.add(key));
    show(graph());
    const where = ['kind = client', ...SYSTEMS.map(absent).map(conditionText)].join(' && ');
    const totals = new Map<string, number>();
    for (const host of externals.map(({ by }) => by.at(-1)!)) {
      for (const series of await ask(where, COUNT, [PORTS[host]!, host])) {
        const address = addressIn(series, host);
        totals.set(address, Math.max(totals.get(address) ?? 0, countIn(series)));
      }
    }
    for (const { key, name } of doubtful) {
      const unanswered = [...calls.values()].filter(({ to }) => to === key);
      if (!isService(unanswered, totals.get(name) ?? 0)) {
        hidden.delete(key);
      }
    }
    if (hidden.size > 0) {
      reportNote(
        `The map leaves out the unanswered calls to ${count(hidden.size, 'host')} whose other calls reach a service.`,
      );
    }
  };
  const addRefusals = async ({ where, by, find }: Grouping) => {
    for (const series of await ask(`status = error && (${REFUSED}) && ${where}`, COUNT, by)) {
      const found = find(series);
      if (found) {
        const refused = Math.min(found.failed, countIn(series));
        found.refused += refused;
        found.failed -= refused;
      }
    }
  };
  const addLinks = async () => {
    for (const { from, to, spans } of await serviceLinksOf(query, range, signal)) {
      const found = call(place('service', from), place('service', to), spans);
      found.isLink = found.count === 0;
    }
  };

  await add({
    where: BETWEEN,
    by: [CALLER, SERVICE],
    find: (series) => call(service(series, CALLER), service(series), conditionsIn(series, CALLER, SERVICE)),
  });
  show(graph());
  const [entries] = await Promise.all([
    ask(ONE_PER_TRACE, COUNT, [SERVICE]),
    addByFirst([NAMESPACE, ...HOSTS], databases).then((lacking) => lacking && add(databases(lacking))),
    addByFirst(HOSTS, servers),
  ]);
  entries.forEach((series) => (service(series).entries += countIn(series)));

  const outside = sorted(places).filter(({ kind }) => kind === 'external');
  if (isPartial && outside.length > 0) {
    await confirm(outside);
  }
  const counted = graph();
  show(counted);
  const failsOutside = counted.calls.some(({ to, failed }) => failed > 0 && places.get(to)!.kind === 'external');
  await Promise.all([addLinks(), ...(failsOutside ? externals.map(addRefusals) : [])]);
  return graph();
}

/** Whether spans answer most of all calls to a host, and most of the others have succeeded. */
function isService(unanswered: Call[], total: number): boolean {
  const sum = (figure: 'count' | 'failed') => unanswered.reduce((all, call) => all + call[figure], 0);
  return 2 * sum('count') < total && 2 * sum('failed') < sum('count');
}

function addressIn(series: Series, host: string): string {
  return [host, PORTS[host]!].flatMap((field) => valueIn(series, field) || []).join(':');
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
