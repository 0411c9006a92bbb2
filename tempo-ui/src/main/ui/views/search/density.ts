import {
  isFromSample,
  labelOf,
  occupied,
  SMALL_SCAN,
  stepOf,
  withHint,
  type MetricsAnswer,
  type Series,
} from '../../api/metrics';
import { requestsOf, type Requests } from '../../api/requests';
import { measurable } from '../../api/server';
import { isWeighted, seriesOf } from '../../api/traffic';
import {
  FAILED,
  filterOf,
  isFailure,
  narrowed,
  ROOT,
  testsSingleSpans,
  TOP,
  TRACE_FAILED,
  wantsTraces,
} from '../../query/conditions';
import type { Axis } from '../../query/selection';
import { alsoWith, fittedAnswer, partOf, selecting } from '../../query/spanFilters';
import { countsExactly } from '../../state/estimates';
import { reportEstimate } from '../../state/work';
import type { Range } from '../../state/range';
import type { View } from '../../state/url';

/** Counts by start time and duration. */
export interface Grid {
  /** The edges of columns in unix milliseconds, ascending. */
  times: number[];
  /** The edges of rows in nanoseconds, ascending. */
  durations: number[];
  cells: Cell[];
}

/** What a chart counts. */
export type Noun = 'request' | 'trace' | 'span';

export interface Density extends Grid {
  noun: Noun;
  axis: Axis;
  /** Also those without a duration, which are in no cell. */
  total: number;
  isEstimate: boolean;
  /** Whether the failures are counted exactly, even if the rest is an estimate. */
  hasExactFailures: boolean;
  /** What was counted, if that is not all of the range. */
  part?: Range;
  /** What the cells are from, if they count requests. */
  requests?: Requests;
}

export interface Cell {
  column: number;
  row: number;
  spans: number;
  failed: number;
}

const FEWEST_ROWS = 6;
/** Halving the rows reads all spans again, without the help of an index. These are the limits for doing so. */
const HALVED_UP_TO = { rows: 14, spans: 100_000, seconds: 6 * 3600 };

/** Requests, unless the query asks for specific spans, or the user for the durations of whole traces. */
export function nounOf({ q = '', sel = '', chart }: View): Noun {
  const ofTraces = chart ? chart === 'trace' : /trace(:d|D)uration/.test(q + sel);
  return !wantsTraces(selecting(q)) ? 'span' : ofTraces ? 'trace' : 'request';
}

/** Counts what a query finds by time and duration. Where all is in a small part of the time, it counts that part. */
export async function densityOf(
  query: string,
  noun: Noun,
  asked: Range,
  signal: AbortSignal,
  show?: (interim: Density) => void,
): Promise<Density> {
  if (noun !== 'request') {
    return histogramOf(selecting(query), noun, asked, signal, show);
  }
  const ask = (part: Range) => requestsOf(selecting(query), part, signal);
  const { range, answer: requests } = await fittedAnswer(asked, ask, filledBy, 0);
  return {
    ...gridOf(requests, range),
    part: partOf(asked, range),
    noun,
    axis: { field: 'duration', span: requests.lacksRoots ? TOP : ROOT },
    total: requests.requests,
    isEstimate: requests.estimated.includes('cells'),
    hasExactFailures: !requests.estimated.includes('failedRequests'),
    requests,
  };
}

function filledBy({ cells, startUnixMs, stepMs }: Requests, { end }: Range): Range | undefined {
  const starts = cells.map(({ step }) => (startUnixMs + step * stepMs) / 1000);
  return cells.length === 0
    ? undefined
    : { start: Math.min(...starts), end: Math.min(end, Math.max(...starts) + stepMs / 1000) };
}

/** Puts the requests into cells. The axis is logarithmic, so those without a duration are in the lowest row. */
export function gridOf(
  { cells, startUnixMs, stepMs }: Pick<Requests, 'cells' | 'startUnixMs' | 'stepMs'>,
  { end }: Range,
): Grid {
  const last = 1000 * (end + 1);
  const times = Array.from({ length: Math.ceil((last - startUnixMs) / stepMs) + 1 }, (_, step) =>
    Math.min(last, startUnixMs + step * stepMs),
  );
  const bins = cells.map(({ bin }) => bin).filter((bin) => bin > 0);
  // Each power of two has two bins.
  const [least, most] = bins.length > 0 ? [Math.min(...bins) - 1, Math.max(...bins)] : [0, 1];
  const lowest = least - Math.max(0, Math.ceil((2 * FEWEST_ROWS - (most - least)) / 2));
  const durations = Array.from(
    { length: Math.max(2 * FEWEST_ROWS, most - lowest) + 1 },
    (_, i) => 2 ** ((lowest + i) / 2),
  );
  return {
    times,
    durations,
    cells: cells.map(({ step, bin, requests, failed }) => ({
      column: step,
      row: Math.max(0, bin - lowest - 1),
      spans: requests,
      failed,
    })),
  };
}

/**
 * Counts spans or whole traces with TraceQL. Histograms have a bucket for each doubling; where that is cheap, the upper
 * halves of the buckets are counted too, for twice the rows. Where a large scan would be needed, the successful spans
 * are estimated from a sample.
 */
async function histogramOf(
  query: string,
  noun: Noun,
  asked: Range,
  signal: AbortSignal,
  show?: (interim: Density) => void,
): Promise<Density> {
  const [all, measure, outcome] =
    noun === 'trace'
      ? ([narrowed(query, TOP), 'trace:duration', TRACE_FAILED.field] as const)
      : ([query, 'duration', FAILED.field] as const);
  const histogram = (spans: string) =>
    `${spans} | histogram_over_time(${measure}) by (${outcome}) with (exemplars=false)`;
  const isFailed = (one: Series) => labelOf(one, outcome) === 'failed';
  // A sample does not join split traces, and saves nothing if all spans have failed.
  const maySample = noun === 'span' && testsSingleSpans(query) && !filterOf(query)?.some(isFailure) && !countsExactly();
  const count = async (part: Range) => {
    let answer = await seriesOf(maySample ? withHint(histogram(all), SMALL_SCAN) : histogram(all), part, signal);
    if (maySample && isFromSample(answer)) {
      const failures = await seriesOf(histogram(narrowed(all, FAILED)), part, signal);
      // A step in which the sample has missed all spans would look as if all had failed.
      const sampledSteps = new Set(stepsWithSpans(answer));
      if (stepsWithSpans(failures).every((step) => sampledSteps.has(step))) {
        reportEstimate(signal);
        return {
          series: [...(answer.series ?? []).filter((one) => !isFailed(one)), ...(failures.series ?? [])],
          isSampled: true,
          hasExactFailures: !isFromSample(failures),
        };
      }
      answer = await seriesOf(histogram(all), part, signal);
    }
    return { series: answer.series ?? [], isSampled: false, hasExactFailures: !isFromSample(answer) };
  };
  const { range, answer } = await fittedAnswer(
    (await measurable(asked)).range,
    count,
    // A sample may have missed the spans outside of a part.
    ({ series, isSampled }, part) => (isSampled ? undefined : occupied(series, part)),
    0,
  );
  const { series, isSampled } = answer;
  const cellsIn = (found: Series[] = []) => cellsOf(found, found.filter(isFailed), range, stepOf(range));
  const total = series.flatMap(({ samples = [] }) => samples).reduce((sum, { value = 0 }) => sum + Number(value), 0);
  const hasWeights = await isWeighted(signal);
  const whole = {
    ...cellsIn(series),
    part: partOf(asked, range),
    noun,
    axis: { field: measure },
    total: Math.round(total),
    isEstimate: hasWeights || isSampled,
    hasExactFailures: !hasWeights && answer.hasExactFailures,
  };
  show?.(whole);
  const spans = whole.cells.reduce((sum, cell) => sum + cell.spans, 0);
  if (
    isSampled ||
    spans === 0 ||
    spans > HALVED_UP_TO.spans ||
    whole.durations.length - 1 > HALVED_UP_TO.rows ||
    range.end - range.start > HALVED_UP_TO.seconds
  ) {
    return whole;
  }
  const upperHalves = whole.durations
    .slice(1)
    .map((upTo) => `(${measure} > ${middleBelow(upTo)}ns && ${measure} <= ${Math.round(upTo)}ns)`)
    .join(' || ');
  return {
    ...whole,
    ...halved(whole, cellsIn((await seriesOf(histogram(alsoWith(all, upperHalves)), range, signal)).series)),
  };
}

function stepsWithSpans({ series = [] }: MetricsAnswer): string[] {
  return series
    .flatMap(({ samples = [] }) => samples)
    .filter(({ value = 0 }) => Number(value) > 0)
    .map(({ timestampMs }) => timestampMs);
}

/** The middle, on a logarithmic axis, of the bucket that ends at a power of two. */
function middleBelow(nanos: number): number {
  return Math.round(nanos / Math.SQRT2);
}

/** Splits each row in two, given the counts of the upper halves. */
export function halved({ times, durations, cells }: Grid, upper: Grid): Grid {
  const above = new Map(upper.cells.map((cell) => [`${cell.column} ${upper.durations[cell.row]}`, cell]));
  return {
    times,
    durations: durations.flatMap((edge, i) => (i === 0 ? [edge] : [middleBelow(edge), edge])),
    cells: cells
      .flatMap(({ column, row, spans, failed }) => {
        // Spans may arrive between the queries.
        const half = above.get(`${column} ${durations[row]}`);
        const high = { spans: Math.min(spans, half?.spans ?? 0), failed: Math.min(failed, half?.failed ?? 0) };
        return [
          {
            column,
            row: 2 * row,
            spans: spans - high.spans,
            failed: Math.min(spans - high.spans, failed - high.failed),
          },
          { column, row: 2 * row + 1, ...high },
        ];
      })
      .filter(({ spans }) => spans > 0),
  };
}

/** Puts the series of two histograms into cells. */
export function cellsOf(all: Series[], failed: Series[], range: Range, step: number): Grid {
  const times = [range.start * 1000];
  for (let at = (Math.floor(range.start / step) + 1) * step; at < range.end; at += step) {
    times.push(at * 1000);
  }
  times.push(range.end * 1000);
  const found = new Map<string, { time: number; power: number; spans: number; failed: number }>();
  const add = (histogram: Series[], counted: 'spans' | 'failed') => {
    for (const series of histogram) {
      const power = Math.round(Math.log2(Number(labelOf(series, '__bucket')) * 1e9));
      for (const { timestampMs, value } of series.samples ?? []) {
        // The axis is logarithmic, and has no place for spans without a duration.
        if (Number(value) > 0 && power > 0) {
          const key = `${timestampMs} ${power}`;
          const cell = found.get(key) ?? { time: Number(timestampMs), power, spans: 0, failed: 0 };
          cell[counted] += Math.round(Number(value));

          found.set(key, cell);
        }
      }
    }
  };
  add(all, 'spans');
  add(failed, 'failed');
  const powers = [...found.values()].map(({ power }) => power);
  const durations = powers.length > 0 ? rowsFor(Math.min(...powers) - 1, Math.max(...powers)) : [];
  return {
    times,
    durations,
    // The time of a sample is the end of its step.
    cells: [...found.values()].flatMap(({ time, power, spans, failed }) => {
      const column = times.findIndex((edge) => edge >= time) - 1;
      return column >= 0 ? [{ column, row: durations.indexOf(2 ** power) - 1, spans, failed }] : [];
    }),
  };
}

/** Row edges from one power of two to another, extended on both sides if there are few. */
export function rowsFor(least: number, most: number): number[] {
  const lowest = least - Math.max(0, Math.ceil((FEWEST_ROWS - (most - least)) / 2));
  return Array.from({ length: Math.max(FEWEST_ROWS, most - lowest) + 1 }, (_, i) => 2 ** (lowest + i));
}
