import { ABSENT, childrenOf, endOf, type Trace } from './model';
import { measure } from './times';

/** By how many nanoseconds spans of a service were moved. */
export interface Move {
  /** Index into the trace's `texts`. */
  service: number;
  by: number;
}

const PRODUCER = 4;
const CONSUMER = 5;

/**
 * Corrects a trace for clock skew, so that each called span and its descendants lie within the caller. All spans that
 * it called in one service are shifted equally, since they share a clock.
 */
export function aligned(trace: Trace): { trace: Trace; moves: Move[] } {
  const moved: Trace = { ...trace, from: trace.from.slice(), self: trace.self.slice() };
  const by = new Float64Array(trace.count);
  const moves: Move[] = [];
  for (let place = 0; place < trace.count; place++) {
    moved.from[place]! += by[place]!;
    const children = childrenOf(trace, place);
    children.forEach((child) => (by[child] = by[place]!));
    for (const service of new Set(
      children.filter((child) => isMisfit(trace, child)).map((child) => trace.service[child]!),
    )) {
      const called = children.filter((child) => trace.service[child] === service && isAwaited(trace, child));
      const first = called.reduce((least, child) => Math.min(least, trace.from[child]!), Infinity);
      const last = called.reduce((most, child) => Math.max(most, endOf(trace, child)), 0);
      // Assumes equal network latency for request and response.
      const spare = Math.max(0, trace.length[place]! - (last - first));
      const more = trace.from[place]! + Math.floor(spare / 2) - first;
      called.forEach((child) => (by[child]! += more));
      moves.push({ service, by: by[called[0]!]! });
    }
  }
  const first = moved.from.reduce((least, from) => Math.min(least, from), Infinity);
  moved.from.forEach((from, place) => (moved.from[place] = from - first));
  moved.start += BigInt(first);
  measure(moved);
  return { trace: moved, moves };
}

/** Whether the trace appears to have clock skew. */
export function hasMisfits(trace: Trace): boolean {
  return trace.parent.some((_, place) => isMisfit(trace, place));
}

/** Whether a span lies outside its parent although the parent waited for it. */
function isMisfit(trace: Trace, place: number): boolean {
  const above = trace.parent[place]!;
  if (!isAwaited(trace, place) || trace.service[place] === trace.service[above]) {
    return false;
  }
  // A span that started in time and is longer than its parent kept running after the caller gave up.
  const late = endOf(trace, place) > endOf(trace, above) && trace.length[place]! <= trace.length[above]!;
  return trace.from[place]! < trace.from[above]! || late;
}

/** A producer does not wait for the consumer of a message. */
function isAwaited(trace: Trace, place: number): boolean {
  const above = trace.parent[place]!;
  return (
    above >= 0 && trace.status[above] !== ABSENT && trace.kind[above] !== PRODUCER && trace.kind[place] !== CONSUMER
  );
}
