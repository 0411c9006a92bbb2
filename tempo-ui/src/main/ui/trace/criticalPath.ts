import { ABSENT, childrenOf, type CriticalPath, type Trace } from './model';

/** The clocks of some SDKs have millisecond resolution: spans that overlap by this little count as sequential. */
const SLACK = 0.01;

/**
 * The critical path: going back from the end of the trace, always the child that ended last before the time reached, or
 * the span itself while none of its children counts. Shortening one of these segments shortens the trace.
 */
export function criticalPath(trace: Trace): CriticalPath {
  const { count, from, length } = trace;
  // The part of each span that was waited for; none if begin and end are equal.
  const begin = new Float64Array(count);
  const until = new Float64Array(count);
  // Each span that was waited for ends one segment of its parent, and adds one of its own.
  const path: CriticalPath = {
    place: new Int32Array(2 * count),
    from: new Float64Array(2 * count),
    to: new Float64Array(2 * count),
  };
  let stretches = 0;
  const add = (place: number, since: number, to: number) => {
    if (to > since && place >= 0) {
      path.place[stretches] = place;
      path.from[stretches] = since;
      path.to[stretches++] = to;
    }
  };
  // Several roots are treated as children of a virtual span that covers the whole trace.
  for (let place = -1; place < count; place++) {
    const [first, last] = place < 0 ? [0, trace.duration] : [begin[place]!, until[place]!];
    if (last <= first) {
      continue;
    }
    let at = last;
    if (place < 0 || trace.below[place]! > 0) {
      const endOf = (child: number) => Math.min(last, from[child]! + length[child]!);
      for (const child of (place < 0 ? rootsOf(trace) : childrenOf(trace, place)).sort(
        (a, b) => endOf(b) - endOf(a) || from[a]! - from[b]!,
      )) {
        const ended = endOf(child);
        const began = Math.max(first, from[child]!);
        if (began < at && ended > began && ended - at <= SLACK * (ended - began)) {
          add(place, ended, at);
          begin[child] = began;
          until[child] = Math.min(ended, at);
          at = began;
        }
      }
    }
    add(place, first, at);
  }
  return {
    place: path.place.slice(0, stretches),
    from: path.from.slice(0, stretches),
    to: path.to.slice(0, stretches),
  };
}

/** Spans with a missing parent count only if there is no real root: the root is not known to have waited for them. */
function rootsOf(trace: Trace): number[] {
  const tops = childrenOf(trace, -1);
  const roots = tops.filter((place) => trace.status[place] !== ABSENT);
  return roots.length > 0 ? roots : tops;
}
