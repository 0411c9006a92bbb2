import { spansIn, type Series } from '../../api/metrics';
import { seriesOf } from '../../api/splitRequests';
import { failedAmong } from '../../query/spanFilters';
import type { Range } from '../../state/range';
import { isFailed, joinHint } from './groups';

/** The spans of all groups together. */
export interface Totals {
  /** Spans per second. */
  rate: Series;
  failing: Series;
  all: number;
  failed: number;
}

/**
 * Adds up the rates of groups. It sends a query only if these are not known.
 *
 * @param rates of all groups, by outcome
 */
export async function totalsOf(
  spans: string,
  rates: Series[] | undefined,
  range: Range,
  signal: AbortSignal,
): Promise<Totals> {
  const query = `${spans} | rate() by (${failedAmong(spans).field}) with (exemplars=false, ${joinHint(spans)})`;
  const series = rates ?? (await seriesOf(query, range, signal)).series ?? [];
  const [rate, failing] = [sumOf(series, () => true), sumOf(series, isFailed)];
  return { rate, failing, all: spansIn(rate, range), failed: spansIn(failing, range) };
}

/** The sum has a sample for each step, even if no series counts. */
function sumOf(series: Series[], counts: (one: Series) => boolean): Series {
  const sums = new Map<string, number>();
  for (const one of series) {
    const isCounted = counts(one);
    for (const { timestampMs, value = 0 } of one.samples ?? []) {
      sums.set(timestampMs, (sums.get(timestampMs) ?? 0) + (isCounted ? Number(value) : 0));
    }
  }
  return { samples: [...sums].map(([timestampMs, value]) => ({ timestampMs, value })) };
}
