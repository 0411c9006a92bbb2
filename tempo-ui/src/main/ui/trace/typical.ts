import { ApiError } from '../api/client';
import { countOf, valuesOf } from '../api/metrics';
import { tracesOf, type FoundTrace } from '../api/search';
import { conditionText, ROOT, TOP } from '../query/conditions';
import type { Range } from '../state/range';
import { firstReceived, nameOf, serviceOf, type Trace } from './model';

/** Traces that begin with one operation and take about the median time. */
export interface Typical {
  /** The closest to the median first. */
  ids: string[];
  /** How many requests the median is of. */
  among: number;
}

/** Seconds. */
const HOUR = 3600;
const FEWEST_BEFORE = 10;
const CANDIDATES = 20;
/** The server's median is within 1% of a real duration. */
const TOLERANCE = 0.03;

/**
 * Finds successful requests like that of a trace. They are from the hour before it, so that a recent regression is not
 * compared with itself; if that has too few, also from the hour after.
 */
export async function typicalFor(id: string, trace: Trace, signal: AbortSignal): Promise<Typical> {
  const top = firstReceived(trace);
  const like = [
    `resource.service.name = ${JSON.stringify(serviceOf(trace, top))}`,
    `name = ${JSON.stringify(nameOf(trace, top))}`,
    conditionText(top === 0 ? ROOT : TOP),
    'span:outcome = "ok"',
    `trace:id != ${JSON.stringify(id)}`,
  ].join(' && ');
  const at = Number(trace.start / 1_000_000_000n);
  let range: Range = { start: at - HOUR, end: at };
  let among = await countOf(`{ ${like} }`, range, signal);
  if (among < FEWEST_BEFORE) {
    range = { start: at - HOUR, end: at + HOUR };
    among = await countOf(`{ ${like} }`, range, signal);
  }
  const [median] = await valuesOf(`{ ${like} } | quantile_over_time(duration, .5)`, range, signal);
  const nanos = 1e9 * Number(median?.value ?? 0);
  const near = `duration >= ${Math.floor(nanos * (1 - TOLERANCE))}ns && duration <= ${Math.ceil(nanos * (1 + TOLERANCE))}ns`;
  const found = await tracesOf({ query: `{ ${like} && ${near} }`, range, limit: CANDIDATES }, signal);
  if (found.length === 0) {
    throw new ApiError(
      0,
      'No other request of this kind succeeded within an hour: enter the id of a trace to compare with.',
    );
  }
  const distance = ({ spanSets }: FoundTrace) =>
    Math.abs(Number(spanSets?.[0]?.spans?.[0]?.durationNanos ?? 0) - nanos);
  return { ids: found.sort((a, b) => distance(a) - distance(b)).map(({ traceID }) => traceID), among };
}
