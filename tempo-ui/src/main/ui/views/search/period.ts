import type { Finding } from '../../api/changes';
import { seriesOf, type Series } from '../../api/metrics';
import { FAILED, narrowed } from '../../query/conditions';
import { latestOf, settledSteps, type Range } from '../../state/range';

/** The steps of a period differ from the others by at least this factor. */
const LEAST_FACTOR = 1.3;
/** That difference explains at least this share of the variance of all steps. */
const LEAST_EXPLAINED = 0.5;

/** When a finding applied, by the chart of its operation; undefined if that shows no clear period. */
export async function periodOf(
  { kind, query }: Finding,
  range: Range,
  signal: AbortSignal,
): Promise<Period | undefined> {
  const measure =
    kind === 'slower'
      ? `${query} | avg_over_time(duration)`
      : `${kind === 'errors' ? narrowed(query, FAILED) : query} | rate()`;
  const [series = {}] = (await seriesOf(`${measure} with (exemplars=false)`, range, signal)).series ?? [];
  return periodIn(series, range, kind);
}

/** In unix seconds; without an end if it lasts until the last step. */
export interface Period {
  start: number;
  end?: number;
}

/** The run of steps that differs most from the others, and ends in the last quarter of the range. */
export function periodIn({ samples = [] }: Series, range: Range, kind: Finding['kind']): Period | undefined {
  const ends = samples.map(({ timestampMs }) => Number(timestampMs) / 1000);
  // Square roots, since high values vary more, and their peaks would otherwise be the period.
  const steps = samples
    .slice(0, settledSteps(ends, range))
    .map(({ value }, i) => ({ start: ends[i - 1] ?? range.start, end: ends[i]!, value: Math.sqrt(Number(value) || 0) }))
    // A step without spans has no duration.
    .filter(({ value }) => value > 0 || kind !== 'slower');
  const total = steps.reduce((sum, { value }) => sum + value, 0);
  let best = LEAST_EXPLAINED * steps.reduce((sum, { value }) => sum + (value - total / steps.length) ** 2, 0);
  let period: Period | undefined;
  for (let first = 1; first < steps.length; first++) {
    for (let last = first, sum = 0; last < steps.length; last++) {
      sum += steps[last]!.value;
      const [within, others] = [last + 1 - first, steps.length - (last + 1 - first)];
      const means = [sum / within, (total - sum) / others];
      const [high, low] = (kind === 'fewer_calls' ? means.reverse() : means) as [number, number];
      const explained = ((high - low) ** 2 * within * others) / steps.length;
      if (high > Math.sqrt(LEAST_FACTOR) * low && explained > best && steps[last]!.end > latestOf(range).start) {
        best = explained;
        period = { start: steps[first]!.start, end: last < steps.length - 1 ? steps[last]!.end : undefined };
      }
    }
  }
  return period;
}
