import { ABSENT, childrenOf, type CriticalPath, type Trace } from './model';

/** Clocks of some SDKs count milliseconds: what overlaps by so little followed each other. */
const SLACK = 0.01;

/**
 * What a trace waited for: from its end back, always the child that ended last before the time reached, and a span itself while none of its
 * children counts. Making one of these stretches shorter makes the trace shorter.
 */
export function criticalPath(trace: Trace): CriticalPath {
  const { count, from, length } = trace;
  // The part of each span that was waited for; none if both are equal.
  const begin = new Float64Array(count);
  const until = new Float64Array(count);
  // Each span that was waited for ends one stretch of its parent, and has one more.
  const path: CriticalPath = { place: new Int32Array(2 * count), from: new Float64Array(2 * count), to: new Float64Array(2 * count) };
  let stretches = 0;
  const add = (place: number, since: number, to: number) => {
    if (to > since && place >= 0) {
      path.place[stretches] = place;
      path.from[stretches] = since;
      path.to[stretches++] = to;
    }
  };
  // Above several roots, time itself is what they follow each other in.
  for (let place = -1; place < count; place++) {
    const [first, last] = place < 0 ? [0, trace.duration] : [begin[place]!, until[place]!];
    if (last <= first) {
      continue;
    }
    let at = last;
    if (place < 0 || trace.below[place]! > 0) {
      const endOf = (child: number) => Math.min(last, from[child]! + length[child]!);
      for (const child of (place < 0 ? rootsOf(trace) : childrenOf(trace, place)).sort((a, b) => endOf(b) - endOf(a) || from[a]! - from[b]!)) {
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
  return { place: path.place.slice(0, stretches), from: path.from.slice(0, stretches), to: path.to.slice(0, stretches) };
}

/** Spans whose parent is missing count only if there is no real root: nothing says that the root waited for them. */
function rootsOf(trace: Trace): number[] {
  const tops = childrenOf(trace, -1);
  const roots = tops.filter((place) => trace.status[place] !== ABSENT);
  return roots.length > 0 ? roots : tops;
}
