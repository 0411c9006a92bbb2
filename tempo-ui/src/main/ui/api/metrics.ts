import { wordsOf } from '../query/tokens';
import { reportPartial } from '../state/partial';
import type { Range } from '../state/range';
import { reportNote, type Progress } from '../state/work';
import { askJson } from './client';
import { cannotStream, stream } from './stream';
import { literalOf, textOf, type Attribute } from './values';

export interface Exemplar {
  labels?: Attribute[];
  timestampMs: string;
  /** The span's duration in seconds, regardless of what the series measures. */
  value?: number;
}

/** A series of `/api/metrics/query_range`, which has samples, or of `/api/metrics/query`, which has one value. */
export interface Series {
  labels?: Attribute[];
  /** The time of a sample is the end of its step; without a value it is zero. */
  samples?: { timestampMs: string; value?: number | string }[];
  exemplars?: Exemplar[];
  value?: number | string;
  /** Of a quantile with samples, its value for the whole range. */
  overall?: number;
}

export interface MetricsAnswer {
  series?: Series[];
  /** Absent if the response is complete. */
  status?: 'PARTIAL';
  /** Why the response is incomplete, or a note on a complete one. */
  message?: string;
  metrics?: Progress;
}

/** The unit of the values of a metrics query. */
export type Unit = 'seconds' | 'nanoseconds' | 'per second' | 'count' | 'share';

const ROUND = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600];
const MOST_STEPS = 90;
/** Ranges of more than a few days have steps of this many seconds, or of a multiple from two months on. */
const LONG_STEP = 7200;
const MOST_LONG_STEPS = 750;
/** A query over more than this may take long enough to show its progress. */
const LONG_SECONDS = 6 * 3600;
/** Beyond this, the server estimates what indexes cannot answer over such a range, and says so. */
export const SCAN_LIMIT = 'scan_traces=20000000';
/** With this hint a query reads only a sample of a busy server's blocks. Its caller marks the figures as estimates. */
export const SMALL_SCAN = 'scan_traces=300000';
/** With this hint a query reads only one part of the blocks for each step. It shows where spans are, but not how many. */
export const SMALLEST_SCAN = 'scan_traces=1';
/** The server's warning about such a sample. */
const SAMPLED_SCANS = /Values are estimated from \d+ of \d+ scans.*?to see all(\. )?/;

interface MetricsRequest {
  q: string;
  start: number;
  end: number;
  /** Without it, each series has one value. */
  step?: number;
}

/** The response to a query, with the reason if it is partial. */
function askMetrics(parameters: MetricsRequest, signal?: AbortSignal): Promise<MetricsAnswer> {
  if (parameters.end - parameters.start <= LONG_SECONDS) {
    return fetchMetrics(parameters, signal);
  }
  const bounded = { ...parameters, q: withHint(parameters.q, SCAN_LIMIT) };
  return signal ? streamMetrics(bounded, signal) : fetchMetrics(bounded, signal);
}

/** Adds a hint to a query. If the query has that hint already, its own value counts. */
export function withHint(query: string, hint: string): string {
  const words = wordsOf(query);
  const open = words.map(({ text }) => text).lastIndexOf('(');
  const close = words.at(-1);
  return close?.text === ')' && words[open - 1]?.text === 'with'
    ? `${query.slice(0, close.from)}, ${hint}${query.slice(close.from)}`
    : `${query} with (${hint})`;
}

async function fetchMetrics(parameters: MetricsRequest, signal?: AbortSignal): Promise<MetricsAnswer> {
  const route = parameters.step ? 'query_range' : 'query';
  const answer = await askJson<MetricsAnswer>(
    `api/metrics/${route}`,
    { ...parameters, exact: parameters.step && 'true' },
    signal,
  );
  reportMessage(parameters.q, signal, answer);
  return answer;
}

/** Whether the values of a response are scaled up from a sample of the blocks. */
export function isFromSample({ message = '' }: MetricsAnswer): boolean {
  return SAMPLED_SCANS.test(message);
}

function reportMessage(query: string, signal: AbortSignal | undefined, { status, message }: MetricsAnswer): void {
  if (!message) {
    return;
  }
  if (status !== 'PARTIAL') {
    reportNote(signal, message);
    return;
  }
  const wantsSample = [SMALL_SCAN, SMALLEST_SCAN].some((hint) => new RegExp(`${hint}\\b`).test(query));
  const unexpected = wantsSample ? message.replace(SAMPLED_SCANS, '') : message;
  reportPartial(signal, unexpected);
}

/** As {@link fetchMetrics}, but it reports its progress. */
async function streamMetrics(parameters: MetricsRequest, signal: AbortSignal): Promise<MetricsAnswer> {
  const nanos = (seconds: number) => `${seconds}000000000`;
  const { q: query, start, end, step } = parameters;
  const request = { query, start: nanos(start), end: nanos(end), ...(step && { step: nanos(step), exact: true }) };
  const method = step ? 'MetricsQueryRange' : 'MetricsQueryInstant';
  const series = new Map<string, Series>();
  let progress = '';
  let last: MetricsAnswer = {};
  try {
    for await (const message of stream<MetricsAnswer>(method, request, signal)) {
      // The whole answer comes last, in one or more messages with the same progress.
      if (JSON.stringify(message.metrics) !== progress) {
        progress = JSON.stringify(message.metrics);
        series.clear();
      }
      message.series?.forEach((one) => series.set(JSON.stringify(one.labels), one));
      if (message.message) {
        last = message;
        reportMessage(query, signal, message);
      }
    }
  } catch (failure) {
    if (cannotStream(failure)) {
      return fetchMetrics(parameters, signal);
    }
    throw failure;
  }
  return { series: [...series.values()], status: last.status, message: last.message };
}

/** Series over exactly a range, in steps of a round length. The first and the last step may be shorter. */
export function seriesOf(
  query: string,
  range: Range,
  signal?: AbortSignal,
  step = stepOf(range),
): Promise<MetricsAnswer> {
  return askMetrics({ q: query, ...range, step }, signal);
}

/** The number of spans behind a series of `rate()`, which has a sample for every step of its range. */
export function spansIn({ samples = [] }: Series, range: Range): number {
  let [spans, from] = [0, range.start];
  for (const { timestampMs, value = 0 } of samples) {
    const to = Number(timestampMs) / 1000;
    spans += Number(value) * (to - from);
    from = to;
  }
  return Math.round(spans);
}

/** The part of a range whose steps have values; undefined if none has. */
export function occupied(series: Series[], range: Range, step = stepOf(range)): Range | undefined {
  const ends = series
    .flatMap(({ samples = [] }) =>
      samples.filter(({ value }) => Number(value)).map(({ timestampMs }) => Number(timestampMs) / 1000),
    )
    .sort((a, b) => a - b);
  return ends.length === 0
    ? undefined
    : { start: Math.max(range.start, (Math.ceil(ends[0]! / step) - 1) * step), end: ends.at(-1)! };
}

/** The step in seconds for the series of a range. */
export function stepOf({ start, end }: Range): number {
  const long = LONG_STEP * Math.ceil((end - start) / LONG_STEP / MOST_LONG_STEPS);
  return ROUND.find((seconds) => seconds * MOST_STEPS >= end - start) ?? long;
}

/** One value for each series, for the whole of a range. */
export function instantOf(query: string, range: Range, signal?: AbortSignal): Promise<MetricsAnswer> {
  return askMetrics({ q: query, ...range }, signal);
}

/** The series of {@link instantOf}. It counts stored spans, unless the query has a hint for weights. */
export async function valuesOf(query: string, range: Range, signal?: AbortSignal): Promise<Series[]> {
  return (await instantOf(withHint(query, 'extrapolate=false'), range, signal)).series ?? [];
}

/** The number of spans that a query selects in a range. */
export async function countOf(spans: string, range: Range, signal?: AbortSignal): Promise<number> {
  return Math.round(Number((await valuesOf(`${spans} | count_over_time()`, range, signal))[0]?.value ?? 0));
}

export function labelOf(series: { labels?: Attribute[] }, key: string): string | undefined {
  const label = series.labels?.find((one) => one.key === key);
  return label && textOf(label.value);
}

const KEYWORDS = ['kind', 'status', 'span:kind', 'span:status'];

/** A label value in TraceQL syntax: the values of some fields are keywords, though responses have them as strings. */
export function labelLiteral({ key, value }: Attribute): string | undefined {
  return KEYWORDS.includes(key) ? textOf(value) : literalOf(value);
}

export function unitOf(query: string): Unit {
  const [found, measure] = /\|\s*(?:rate\b|(?:avg|min|max|sum|quantile)_over_time\(\s*([\w:.]+))/.exec(query) ?? [];
  // Parentheses that close before the first stage only group spans.
  const spans = query.slice(0, query.indexOf(found ?? '')).replace(/"(?:[^"\\]|\\.)*"|`[^`]*`/g, '');
  if (!found || /^\s*[\d.]/.test(query) || spans.split('(').length > spans.split(')').length) {
    return 'count'; // also after arithmetic on the count
  }
  if (!measure) {
    return 'per second';
  }
  return ['duration', 'span:duration', 'span:selfTime'].includes(measure)
    ? 'seconds'
    : ['trace:duration', 'traceDuration', 'event:timeSinceStart'].includes(measure)
      ? 'nanoseconds'
      : 'count';
}
