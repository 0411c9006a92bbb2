import { amount } from '../../parts/format';
import { certainExcess, type Observed } from '../../parts/shares';
import { latestOf, type Range } from '../../state/range';

/** The figures of some spans in one step. */
export interface Step {
  /** Spans per second: all, and the failed ones. */
  rate: number;
  failing: number;
  /** Seconds; 0 without spans. */
  p50: number;
  p95: number;
}

export interface Change {
  text: string;
  isWorse: boolean;
  /** For sorting: any change for the worse weighs more than 1, all others less. */
  weight: number;
}

const FEWEST_STEPS = 4;
const LEAST_FACTOR = 1.3;
const LEAST_SHARE = 0.01;

/**
 * The largest change in the last quarter of a range against the time before; undefined if the figures vary as usual.
 *
 * @param steps by their end, in unix milliseconds
 * @param seconds the length of a step
 * @param present in unix milliseconds
 */
export function changeIn(
  steps: Map<number, Step>,
  range: Range,
  seconds: number,
  present = Date.now(),
): Change | undefined {
  const split = 1000 * latestOf(range).start;
  const between = (from: number, to: number) =>
    [...steps].filter(([end]) => end > from && end <= to).map(([, step]) => step);
  // A span counts where it starts, but is sent when it ends, so the last steps lack the work that still runs.
  const early = between(-Infinity, split);
  const usual = quartilesOf(early, 'p95')?.high ?? Math.max(0, ...early.map(({ p95 }) => p95));
  const complete = usual < seconds ? Infinity : present - 1000 * usual;
  const [before, now] = [between(-Infinity, Math.min(split, complete)), between(split, complete)];
  const changes: Change[] = [];
  const add = (text: string, isWorse: boolean, size: number) =>
    changes.push({ text, isWorse, weight: isWorse ? 1 + size : size / (1 + size) });

  const [failedBefore, failedNow] = [failedIn(before, seconds), failedIn(now, seconds)];
  const excess = Math.max(certainExcess(failedNow, failedBefore), certainExcess(failedBefore, failedNow));
  if (excess > LEAST_SHARE && failedBefore.size > 0 && failedNow.size > 0) {
    // Ten points of errors weigh as much as twice the duration.
    add(
      `errors ${amount(failedBefore.share, 'share')} → ${amount(failedNow.share, 'share')}`,
      failedNow.share > failedBefore.share,
      10 * excess,
    );
  }
  for (const measure of ['p50', 'p95', 'rate'] as const) {
    const [was, is] = [quartilesOf(before, measure), quartilesOf(now, measure)];
    if (was && is && (is.low > LEAST_FACTOR * was.high || was.low > LEAST_FACTOR * is.high)) {
      const unit = measure === 'rate' ? 'per second' : 'seconds';
      add(
        `${measure} ${amount(was.median, unit)} → ${amount(is.median, unit)}`,
        measure !== 'rate' && is.median > was.median,
        Math.abs(Math.log2((is.median + 1e-6) / (was.median + 1e-6))),
      );
    }
  }
  return changes.sort((a, b) => b.weight - a.weight)[0];
}

function failedIn(steps: Step[], seconds: number): Observed {
  const sum = (measure: keyof Step) => steps.reduce((total, step) => total + step[measure], 0);
  return { share: sum('failing') / (sum('rate') || 1), size: sum('rate') * seconds };
}

/** Quartiles over the steps, so that one busy minute is no change. */
function quartilesOf(steps: Step[], measure: keyof Step): { low: number; median: number; high: number } | undefined {
  const values = steps
    .map((step) => step[measure])
    .filter((value) => value > 0 || measure === 'rate')
    .sort((a, b) => a - b);
  const at = (share: number) => values[Math.floor(share * values.length)]!;
  return values.length < FEWEST_STEPS ? undefined : { low: at(0.25), median: at(0.5), high: at(0.75) };
}
