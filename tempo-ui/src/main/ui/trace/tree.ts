import { hasMisfits } from './clocks';
import { ABSENT, after, childrenOf, endOf, ERROR, type Runs, type Trace } from './model';
import type { Outline } from './outline';
import { measure } from './times';

const LEAST_RUN = 10;
const LONGEST_PERIOD = 4;

export function treeOf({ start, texts, spans, message }: Outline): Trace {
  const received = spans.start.length;
  const count = spans.ids.length / 2;
  const { order, parent, depth, below } = inOrder(spans.parent, received, count);
  const trace: Trace = {
    ...emptyTrace(count),
    start,
    absent: count - received,
    partial: message,
    texts,
    parent,
    depth,
    below,
  };
  for (let place = count - 1; place >= 0; place--) {
    const i = order[place]!;
    trace.ids[2 * place] = spans.ids[2 * i]!;
    trace.ids[2 * place + 1] = spans.ids[2 * i + 1]!;
    if (i < received) {
      trace.from[place] = spans.start[i]!;
      trace.length[place] = spans.duration[i]!;
      trace.service[place] = spans.service[i]!;
      trace.name[place] = spans.name[i]!;
      trace.kind[place] = spans.kind[i]!;
      trace.status[place] = spans.status[i]!;
      trace.events[place] = spans.events[i]!;
    } else {
      standIn(trace, place);
    }
  }
  measure(trace);
  trace.misfits = hasMisfits(trace);
  trace.runs = runsIn(trace);
  return trace;
}

/** Allocates a trace for this many spans. */
export function emptyTrace(count: number): Trace {
  return {
    start: 0n,
    duration: 0,
    count,
    absent: 0,
    partial: '',
    texts: [],
    ids: new Uint32Array(2 * count),
    parent: new Int32Array(count),
    depth: new Uint32Array(count),
    below: new Uint32Array(count),
    from: new Float64Array(count),
    length: new Float64Array(count),
    self: new Float64Array(count),
    service: new Uint32Array(count),
    name: new Uint32Array(count),
    kind: new Uint8Array(count),
    status: new Uint8Array(count),
    events: new Uint32Array(count),
    misfits: false,
    path: { place: new Int32Array(), from: new Float64Array(), to: new Float64Array() },
    runs: {
      first: new Int32Array(),
      end: new Int32Array(),
      count: new Uint32Array(),
      period: new Uint8Array(),
      total: new Float64Array(),
    },
  };
}

/** Depth-first order; siblings keep their input order, which is by start time. */
function inOrder(parents: ArrayLike<number>, received: number, count: number) {
  const first = new Int32Array(count).fill(-1);
  const next = new Int32Array(count).fill(-1);
  // The children of a missing parent are placed where the first of them would be.
  const tops: number[] = [];
  const seen = new Uint8Array(count - received);
  for (let i = 0; i < received; i++) {
    const parent = parents[i]!;
    if (parent < 0) {
      tops.push(i);
    } else if (parent >= received && !seen[parent - received]) {
      seen[parent - received] = 1;
      tops.push(parent);
    }
  }
  for (let i = received - 1; i >= 0; i--) {
    const parent = parents[i]!;
    if (parent >= 0) {
      next[i] = first[parent]!;
      first[parent] = i;
    }
  }
  const order = new Int32Array(count);
  const parent = new Int32Array(count).fill(-1);
  const depth = new Uint32Array(count);
  const below = new Uint32Array(count);
  const open = new Int32Array(count); // positions whose descendants are being placed
  let placed = 0;
  for (const top of tops) {
    let levels = 0;
    let span = top;
    while (true) {
      const place = placed++;
      order[place] = span;
      parent[place] = levels > 0 ? open[levels - 1]! : -1;
      depth[place] = levels;
      open[levels++] = place;
      span = first[span]!;
      while (span < 0 && levels > 0) {
        const done = open[--levels]!;
        below[done] = placed - done - 1;
        span = levels > 0 ? next[order[done]!]! : -1;
      }
      if (span < 0) {
        break;
      }
    }
  }
  return { order, parent, depth, below };
}

/** A missing parent spans the time of its descendants. */
function standIn(trace: Trace, place: number): void {
  let [from, to] = [Infinity, 0];
  for (const child of childrenOf(trace, place)) {
    from = Math.min(from, trace.from[child]!);
    to = Math.max(to, endOf(trace, child));
  }
  trace.from[place] = from;
  trace.length[place] = to - from;
  trace.status[place] = ABSENT;
}

/**
 * Runs of siblings whose services and names repeat many times. Those that contain errors are not mixed with the others.
 */
export function runsIn(trace: Trace): Runs {
  const found: { first: number; end: number; count: number; period: number; total: number }[] = [];
  const errorsBefore = new Uint32Array(trace.count + 1);
  trace.status.forEach((status, place) => (errorsBefore[place + 1] = errorsBefore[place]! + Number(status === ERROR)));
  const hasErrors = (place: number) => errorsBefore[after(trace, place)]! > errorsBefore[place]!;
  const repeats = (a: number, b: number) => alike(trace, a, b) && hasErrors(a) === hasErrors(b);
  const runAt = (siblings: number[], at: number) => {
    for (let period = 1; period <= LONGEST_PERIOD; period++) {
      let end = at + period;
      while (end < siblings.length && repeats(siblings[end - period]!, siblings[end]!)) {
        end++;
      }
      const count = Math.floor((end - at) / period);
      if (count >= LEAST_RUN) {
        const members = siblings.slice(at, at + count * period);
        const total = members.reduce((sum, place) => sum + trace.length[place]!, 0);
        return { first: members[0]!, end: after(trace, members.at(-1)!), count, period, total };
      }
    }
    return undefined;
  };
  const look = (parent: number) => {
    const siblings = childrenOf(trace, parent);
    for (let at = 0; at + LEAST_RUN <= siblings.length;) {
      const run = runAt(siblings, at);
      if (run) {
        found.push(run);
      }
      at += run ? run.count * run.period : 1;
    }
  };
  look(-1);
  for (let place = 0; place < trace.count; place++) {
    if (trace.below[place]! >= LEAST_RUN) {
      look(place);
    }
  }
  found.sort((a, b) => a.first - b.first);
  return {
    first: Int32Array.from(found, (run) => run.first),
    end: Int32Array.from(found, (run) => run.end),
    count: Uint32Array.from(found, (run) => run.count),
    period: Uint8Array.from(found, (run) => run.period),
    total: Float64Array.from(found, (run) => run.total),
  };
}

function alike(trace: Trace, a: number, b: number): boolean {
  return (
    trace.service[a] === trace.service[b] &&
    trace.name[a] === trace.name[b] &&
    trace.status[a] !== ABSENT &&
    trace.status[b] !== ABSENT
  );
}
