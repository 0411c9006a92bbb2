import { labelLiteral, labelOf, stepOf, type Series } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { seriesOf, valuesOf } from '../../api/traffic';
import { textOf } from '../../api/values';
import { conditionText, narrowed, type Condition } from '../../query/conditions';
import { alsoWith } from '../../query/spanFilters';
import type { Range } from '../../state/range';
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

/**
 * Groups the spans of a range by a field. Operations of different services are different groups.
 *
 * @param shown the part of the range that has steps
 */
export async function groupsOf(
  spans: string,
  by: string,
  range: Range,
  shown: Range,
  signal: AbortSignal,
): Promise<Group[]> {
  const fields = by === 'name' ? [SERVICE, by] : [by];
  const [byFields, byStatusToo] = [fields, [...new Set([...fields, 'status'])]].map(
    (list) => `by (${list.join(', ')})`,
  );
  const found = new Map<string, Group>();
  const groupOf = (series: Series) => {
    const values = fields.map((field) => valueOf(series, field));
    const key = JSON.stringify(values.map(({ text }) => text));
    const conditions = values.flatMap(({ condition }) => condition ?? []);
    const group = found.get(key) ?? {
      name: values.at(-1)!.text,
      service: fields[0] === SERVICE ? (values[0]!.text ?? '') : undefined,
      conditions: conditions.length === fields.length ? conditions : undefined,
      spans: 0,
      failed: 0,
      quantiles: [0, 0, 0],
      steps: new Map(),
    };
    found.set(key, group);
    return group;
  };

  const [counts, times] = await Promise.all([
    valuesOf(`${spans} | count_over_time() ${byStatusToo}`, range, signal),
    valuesOf(`${spans} | quantile_over_time(duration, .5, .95, .99) ${byFields}`, range, signal),
  ]);
  for (const series of counts) {
    const group = groupOf(series);
    const count = Math.round(Number(series.value ?? 0));
    group.spans += count;
    group.failed += isFailed(series) ? count : 0;
  }
  for (const series of times) {
    groupOf(series).quantiles[['0.5', '0.95', '0.99'].indexOf(labelOf(series, 'p') ?? '')] = Number(series.value ?? 0);
  }
  const groups = [...found.values()].filter((group) => group.spans > 0).sort((a, b) => b.spans - a.spans);

  const largest = groups
    .slice(0, LARGEST)
    .flatMap(({ conditions }) => (conditions ? `(${conditions.map(conditionText).join(' && ')})` : []));
  const followed = groups.length > MOST_WITH_STEPS ? alsoWith(spans, largest.join(' || ') || 'false') : spans;
  const stepsOf = async (measure: string, record: (step: Step, value: number, series: Series) => void) => {
    for (const series of (await seriesOf(`${followed} | ${measure} with (exemplars=false)`, shown, signal)).series ??
      []) {
      const { steps } = groupOf(series);
      for (const { timestampMs, value } of series.samples ?? []) {
        const step = steps.get(Number(timestampMs)) ?? { rate: 0, failing: 0, p50: 0, p95: 0 };
        steps.set(Number(timestampMs), step);
        record(step, Number(value ?? 0), series);
      }
    }
  };
  await Promise.all([
    stepsOf(`rate() ${byStatusToo}`, (step, value, series) => {
      step.rate += value;
      step.failing += isFailed(series) ? value : 0;
    }),
    stepsOf(
      `quantile_over_time(duration, .5, .95) ${byFields}`,
      (step, value, series) => (step[labelOf(series, 'p') === '0.5' ? 'p50' : 'p95'] = value),
    ),
  ]);
  return groups.map((group) => ({ ...group, change: changeIn(group.steps, shown, stepOf(shown)) }));
}

function isFailed(series: Series): boolean {
  return labelOf(series, 'status') === 'error';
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
    labels: [...(by === 'name' ? [label(SERVICE, service ?? '')] : []), label(by, name ?? '')],
    // A step without spans has no duration.
    samples: measure === 'p95' ? samples.filter(({ value }) => value > 0) : samples,
  };
}
