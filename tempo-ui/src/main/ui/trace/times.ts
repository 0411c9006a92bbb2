import { criticalPath } from './criticalPath';
import { ABSENT, childrenOf, endOf, type Trace } from './model';

/** Computes all values that derive from the spans' times. */
export function measure(trace: Trace): void {
  trace.duration = 0;
  for (let place = 0; place < trace.count; place++) {
    trace.duration = Math.max(trace.duration, endOf(trace, place));
    trace.self[place] =
      trace.status[place] === ABSENT ? 0 : trace.length[place]! - (trace.below[place]! > 0 ? covered(trace, place) : 0);
  }
  trace.path = criticalPath(trace);
}

/** Nanoseconds of a span in which one or more of its children ran. */
function covered(trace: Trace, place: number): number {
  const end = endOf(trace, place);
  let sum = 0;
  let until = trace.from[place]!;
  // Clock skew correction can change the order of siblings.
  for (const child of childrenOf(trace, place).sort((a, b) => trace.from[a]! - trace.from[b]!)) {
    const from = Math.max(until, trace.from[child]!);
    const to = Math.min(end, endOf(trace, child));
    if (to > from) {
      sum += to - from;
      until = to;
    }
  }
  return sum;
}
