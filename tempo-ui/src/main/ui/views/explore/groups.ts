import { labelLiteral, labelOf, SMALL_SCAN, spansIn, stepOf, type MetricsAnswer, type Series } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { seriesOf, valuesOf } from '../../api/splitRequests';
import { fieldValues } from '../../api/tags';
import { textOf } from '../../api/values';
import {
  conditionText,
  FAILED,
  FULL_SERVICE,
  narrowed,
  OPERATION,
  readsOtherSpans,
  testsSingleSpans,
  type Condition,
} from '../../query/conditions';
import { alsoWith, failedAmong, REQUEST_FAILED } from '../../query/spanFilters';
import type { Range } from '../../state/range';
import { reportNote } from '../../state/work';
import { changeIn, type Change, type Step } from './trend';

/** The spans with one value of a field. */
export interface Group {
  /** Undefined for spans without the field. */
  name?: string;
  /** Set if the groups are services or their operations. */
  service?: string;
  /** Undefined if TraceQL cannot compare the value. */
  conditions?: Condition[];
  spans: number;
  /** Whether `spans` comes from a sample. `failed` is exact nevertheless. */
  estimated?: boolean;
  failed: number;
  /** p50, p95 and p99, in seconds. */
  quantiles: [number, number, number];
  /** By the end of the step, in unix milliseconds. Empty for the smaller ones of very many groups. */
  steps: Map<number, Step>;
  change?: Change;
}

/** Each order puts the largest first. */
export const ORDERS: Record<string, (group: Group) => number> = {
  count: (group) => group.spans,
  errors: (group) => group.failed,
  p50: (group) => group.quantiles[0],
  p95: (group) => group.quantiles[1],
  p99: (group) => group.quantiles[2],
  change: (group) => group.change?.weight ?? 0,
};

/** Of more groups than this, only the largest few get steps. */
const MOST_WITH_STEPS = 200;
const LARGEST = 30;
const MOST_ELEMENTS = 20;

const ATTRIBUTE = /^(trace|parent|span|resource)?\./;
/** Fields with so few values that all groups get steps, without counting them first. */
const FEW_VALUES = [SERVICE, 'kind', 'status'];

/** Asks for groups from a sample of the blocks. If there are failures, a further query counts them exactly. */
interface Sample {
  hasFailures: boolean;
}

export interface Grouped {
  /** Waits for the quantiles, which were requested with the rates. After a failure, it requests only them again. */
  groups(signal: AbortSignal): Promise<Group[]>;
  /** The series of `rate()` by group and outcome; undefined if they may lack some groups. */
  rates?: Series[];
}

/** Without this hint, the server's names of services and operations would have it join all split traces. */
export function joinHint(spans: string, by = ''): string {
  return `join=${!testsSingleSpans(spans) || readsOtherSpans(by)}`;
}

/** Groups the spans of a range by a field. Operations of different services are different groups. */
export async function groupsOf(
  spans: string,
  by: string,
  range: Range,
  signal: AbortSignal,
  sample?: Sample,
  mayBeArray = true,
): Promise<Grouped> {
  const joins = joinHint(spans, by);
  const hints = sample ? `${joins}, ${SMALL_SCAN}` : joins;
  const fields = by === 'name' ? [FULL_SERVICE, SERVICE, OPERATION] : by === SERVICE ? [FULL_SERVICE, by] : [by];
  const [byFields, byOutcomeToo] = [fields, [...new Set([...fields, failedAmong(spans).field])]].map(
    (list) => `by (${list.join(', ')})`,
  );
  const found = new Map<string, Group>();
  const groupOf = (series: Series) => {
    const values = fields.map((field) => valueOf(series, field));
    const key = JSON.stringify(values.map(({ text, condition }) => condition?.value ?? text));
    const conditions = values.flatMap(({ condition }) => condition ?? []);
    const group = found.get(key) ?? {
      name: values.at(-1)!.text,
      service: fields[0] === FULL_SERVICE ? (values[1]!.text ?? '') : undefined,
      conditions: conditions.length === fields.length ? conditions : undefined,
      spans: 0,
      estimated: sample !== undefined,
      failed: 0,
      quantiles: [0, 0, 0],
      steps: new Map(),
    };
    found.set(key, group);
    return group;
  };

  const quantiles = `quantile_over_time(duration, .5, .95, .99) ${byFields}`;
  const addCount = (series: Series, count: number) => {
    const group = groupOf(series);
    group.spans += count;
    group.failed += isFailed(series) ? count : 0;
  };
  const setQuantile = (series: Series, seconds: number) =>
    (groupOf(series).quantiles[['0.5', '0.95', '0.99'].indexOf(labelOf(series, 'p') ?? '')] = seconds);
  const largestFirst = () => [...found.values()].filter((group) => group.spans > 0).sort((a, b) => b.spans - a.spans);

  const countsFirst = sample !== undefined || !FEW_VALUES.includes(by);
  if (countsFirst) {
    let counts = await valuesOf(`${spans} | count_over_time() ${byOutcomeToo} with (${hints})`, range, signal);
    if (sample && (sample.hasFailures || counts.some(isFailed))) {
      const failing = `${narrowed(spans, failedAmong(spans))} | count_over_time() ${byOutcomeToo} with (${joins})`;
      counts = [...counts.filter((series) => !isFailed(series)), ...(await valuesOf(failing, range, signal))];
    }
    counts.forEach((series) => addCount(series, Math.round(Number(series.value ?? 0))));
  }
  if (mayBeArray && ATTRIBUTE.test(by) && largestFirst().some(({ name }) => name === undefined)) {
    const having = alsoWith(spans, `${by} != nil`);
    const counts = await valuesOf(`${having} | count_over_time() ${byFields} with (${hints})`, range, signal);
    if (counts.some((series) => valueOf(series, by).text === undefined)) {
      return groupsOfArrays(spans, by, range, signal);
    }
  }
  let followed = spans;
  if (found.size > MOST_WITH_STEPS) {
    const times = await valuesOf(`${spans} | ${quantiles} with (${hints})`, range, signal);
    times.forEach((series) => setQuantile(series, Number(series.value ?? 0)));
    const largest = largestFirst()
      .slice(0, LARGEST)
      .flatMap(({ conditions }) => (conditions ? `(${conditions.map(conditionText).join(' && ')})` : []));
    followed = alsoWith(spans, largest.join(' || ') || 'false');
  }

  const stepsOf = (measure: string, until = signal) =>
    seriesOf(`${followed} | ${measure} with (exemplars=false, ${hints})`, range, until);
  const addSteps = (series: Series, measure: keyof Step) => {
    const { steps } = groupOf(series);
    for (const { timestampMs, value } of series.samples ?? []) {
      const step = steps.get(Number(timestampMs)) ?? { rate: 0, failing: 0, p50: 0, p95: 0 };
      steps.set(Number(timestampMs), step);
      step[measure] += Number(value ?? 0);
    }
  };
  const rating = stepsOf(`rate() ${byOutcomeToo}`);
  let timing: Promise<MetricsAnswer> | undefined = stepsOf(quantiles);
  // Its failure is reported by `groups`, which a caller may not need.
  timing.catch(() => {});
  const { series: rates = [], message } = await rating;
  for (const series of rates) {
    addSteps(series, 'rate');
    if (isFailed(series)) {
      addSteps(series, 'failing');
    }
    if (!countsFirst) {
      addCount(series, spansIn(series, range));
    }
  }
  const groupsWith = (times: Series[]) => {
    for (const series of times) {
      setQuantile(series, series.overall ?? 0);
      if (labelOf(series, 'p') !== '0.99') {
        addSteps(series, labelOf(series, 'p') === '0.5' ? 'p50' : 'p95');
      }
    }
    const groups = fields[0] === FULL_SERVICE ? withShortNames(largestFirst(), by) : largestFirst();
    return groups.map((group) => ({ ...group, change: changeIn(group.steps, range, stepOf(range)) }));
  };
  return {
    async groups(later) {
      const times = timing ?? stepsOf(quantiles, later);
      timing = undefined;
      return groupsWith((await times).series ?? []);
    },
    rates: followed === spans && !message ? rates : undefined,
  };
}

/**
 * The server takes an array of several values for none, unless a filter chooses among them. So each value gets its own
 * queries, with the condition of its links.
 */
async function groupsOfArrays(spans: string, by: string, range: Range, signal: AbortSignal): Promise<Grouped> {
  const { values } = await fieldValues(by, spans, range);
  const omitted = values.length > MOST_ELEMENTS ? ` Only ${MOST_ELEMENTS} values are listed.` : '';
  reportNote(signal, `A span with several values counts in the row of each.${omitted}`);
  const ofValues = [...values.slice(0, MOST_ELEMENTS), 'nil'].map((value) =>
    groupsOf(narrowed(spans, { field: by, operator: '=', value }), by, range, signal),
  );
  // No comparison holds for an empty array, and only a regular expression for maps and mixed arrays.
  const hasElement = `${by} >= "" || ${by} >= 0 || ${by} < 0 || ${by} = true || ${by} = false`;
  const others = { '[]': `${by} != nil && !(${by} =~ ".+")`, '{…}': `${by} =~ ".+"` };
  const ofOthers = Object.entries(others).map(async ([name, test]): Promise<Grouped> => {
    const condition = { field: '', operator: '', value: `(${test} && !(${hasElement}))` };
    const { groups } = await groupsOf(narrowed(spans, condition), by, range, signal, undefined, false);
    return { groups: async (later) => (await groups(later)).map((one) => ({ ...one, name, conditions: [condition] })) };
  });
  const parts = await Promise.all([...ofValues, ...ofOthers]);
  return { groups: async (later) => (await Promise.all(parts.map(({ groups }) => groups(later)))).flat() };
}

/** As in the server's answers, a service has its namespace only if another one shares its name. */
function withShortNames(groups: Group[], by: string): Group[] {
  const fullNames = new Map<string | undefined, Set<string | undefined>>();
  for (const { service, conditions } of groups) {
    fullNames.set(service, (fullNames.get(service) ?? new Set<string | undefined>()).add(conditions?.[0]?.value));
  }
  return groups.map((group) => {
    const [full, plain, ...rest] = group.conditions ?? [];
    if (!full || !plain) {
      return group;
    }
    const isShared = fullNames.get(group.service)!.size > 1;
    const service = isShared ? (JSON.parse(full.value) as string) : group.service;
    return {
      ...group,
      service,
      name: by === SERVICE ? service : group.name,
      conditions: [...(isShared ? [full] : []), plain, ...rest],
    };
  });
}

export function isFailed(series: Series): boolean {
  return (labelOf(series, REQUEST_FAILED.field) ?? labelOf(series, FAILED.field)) === 'failed';
}

function valueOf(series: Series, field: string): { text?: string; condition?: Condition } {
  const value = series.labels?.find(({ key }) => key === field)?.value;
  const text = value === undefined || textOf(value) === 'nil' ? undefined : textOf(value);
  const literal = text === undefined ? 'nil' : labelLiteral({ key: field, value });
  return { text, condition: literal === undefined ? undefined : { field, operator: '=', value: literal } };
}

/** The query for the spans of a group among others; undefined if there is none. */
export function queryFor(group: Group, among: string): string | undefined {
  return group.conditions && narrowed(among, ...group.conditions);
}

/** One measure of a group over time, for a chart. */
export function seriesFor({ service, name, steps }: Group, by: string, measure: keyof Step): Series {
  const label = (key: string, stringValue: string) => ({ key, value: { stringValue } });
  const samples = [...steps]
    .sort(([a], [b]) => a - b)
    .map(([at, step]) => ({ timestampMs: String(at), value: step[measure] }));
  return {
    labels: [...(by === 'name' ? [label(SERVICE, service ?? '')] : []), label(by, name ?? 'without')],
    // A step without spans has no duration.
    samples: measure === 'p95' ? samples.filter(({ value }) => value > 0) : samples,
  };
}
