import { ABSENT, CLIENT, endOf, type Trace } from './model';

/** A call that a trace makes many times, such as the query of an N+1 problem. */
export interface Repeat {
  /** The position of the first call. */
  place: number;
  calls: number;
  /** Nanoseconds in which at least one of them ran. */
  time: number;
}

const LEAST_CALLS = 10;
/** Of the duration of the trace. */
const LEAST_SHARE = 0.1;
const MOST = 3;

/** The repeated calls that take most time, wherever they are in the trace. Calls are client spans, and spans without
 * children. `TraceOperations` does the same for the command line and MCP. */
export function repeatsIn(trace: Trace): Repeat[] {
  const groups = new Map<number, number[]>();
  for (let place = 0; place < trace.count; place++) {
    if (trace.status[place] !== ABSENT && (trace.kind[place] === CLIENT || trace.below[place] === 0)) {
      const key = trace.service[place]! * trace.texts.length + trace.operation[place]!;
      const places = groups.get(key);
      if (places) {
        places.push(place);
      } else {
        groups.set(key, [place]);
      }
    }
  }
  return [...groups.values()]
    .filter((places) => places.length >= LEAST_CALLS)
    .map((places) => ({ place: places[0]!, calls: places.length, time: covered(trace, places) }))
    .filter(({ time }) => time > LEAST_SHARE * trace.duration)
    .sort((a, b) => b.time - a.time)
    .slice(0, MOST);
}

/** The length of the union of the spans' times. Sorting starts and ends separately leaves the union as it is. */
function covered(trace: Trace, places: number[]): number {
  const starts = Float64Array.from(places, (place) => trace.from[place]!).sort();
  const ends = Float64Array.from(places, (place) => endOf(trace, place)).sort();
  return ends.reduce((sum, end, i) => sum + end - Math.max(starts[i]!, ends[i - 1] ?? -Infinity), 0);
}
