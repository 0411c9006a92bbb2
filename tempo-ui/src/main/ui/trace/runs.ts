import { ABSENT, after, childrenOf, ERROR, type Runs, type Trace } from './model';

const LEAST_RUN = 10;
const LONGEST_PERIOD = 4;

/** Siblings from one position in their list to before `end`. */
interface Stretch {
  end: number;
  count: number;
  period: number;
}

/** Runs of siblings whose services and operations repeat many times. Those that contain errors are not mixed with the others. */
export function runsIn(trace: Trace): Runs {
  const found: (Stretch & { first: number; total: number })[] = [];
  const errorsBefore = new Uint32Array(trace.count + 1);
  trace.status.forEach((status, place) => (errorsBefore[place + 1] = errorsBefore[place]! + Number(status === ERROR)));
  // Equal for siblings that repeat each other.
  const keyOf = (place: number) =>
    trace.status[place] === ABSENT
      ? -1 - place
      : 2 * (trace.service[place]! * trace.texts.length + trace.operation[place]!) +
        Number(errorsBefore[after(trace, place)]! > errorsBefore[place]!);
  const look = (parent: number) => {
    const siblings = childrenOf(trace, parent);
    if (siblings.length < LEAST_RUN) {
      return;
    }
    const keys = siblings.map(keyOf);
    const totals = new Map<number, number>();
    keys.forEach((key) => totals.set(key, (totals.get(key) ?? 0) + 1));
    for (let at = 0, tried = 0; at + LEAST_RUN <= keys.length;) {
      let run = inTurn(keys, at);
      if (at >= tried) {
        const mixed = inAnyOrder(keys, at, totals);
        const goesOn = !run || keys.slice(run.end, mixed.end).filter((key) => key === keys[at]).length > 1;
        run = mixed.count >= LEAST_RUN && goesOn ? mixed : run;
        tried = mixed.count >= LEAST_RUN ? at : mixed.end;
      }
      if (run) {
        const members = siblings.slice(at, run.end);
        const total = members.reduce((sum, place) => sum + trace.length[place]!, 0);
        found.push({ ...run, first: members[0]!, end: after(trace, members.at(-1)!), total });
      }
      at = run ? run.end : at + 1;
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

/** The rounds of a loop that waits for each call. */
function inTurn(keys: number[], at: number): Stretch | undefined {
  for (let period = 1; period <= LONGEST_PERIOD; period++) {
    let end = at + period;
    while (end < keys.length && keys[end - period] === keys[end]) {
      end++;
    }
    const count = Math.floor((end - at) / period);
    if (count >= LEAST_RUN) {
      return { end: at + count * period, count, period };
    }
  }
  return undefined;
}

/**
 * The stretch of a few frequent kinds of siblings, as concurrent or very fast calls make it. It ends where siblings with
 * and without errors meet. Its count is that of the rarest kind.
 */
function inAnyOrder(keys: number[], at: number, totals: Map<number, number>): Stretch {
  const counts = new Map<number, number>();
  let end = at;
  for (; end < keys.length; end++) {
    const key = keys[end]!;
    const fits = counts.has(key) || (counts.size < LONGEST_PERIOD && key % 2 === keys[at]! % 2);
    if (!fits || totals.get(key)! < LEAST_RUN) {
      break;
    }
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return { end, count: end > at ? Math.min(...counts.values()) : 0, period: counts.size };
}
