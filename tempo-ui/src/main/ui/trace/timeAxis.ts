// The time axis of a waterfall, on which long stretches without a running span take little room.

import { ABSENT, type Trace } from './model';

/** A time interval, in nanoseconds from the start of the trace. */
export interface Part {
  from: number;
  to: number;
}

/** The time that is shown. */
export interface Window extends Part {
  /** The parts that are folded, in order. */
  idle?: Part[];
}

const SHORTEST_FOLD_NANOS = 1e9;
const MOST_FOLDS = 5;
/** The shares of the width that one fold takes, and that all take at most. */
const FOLD_SHARE = { one: 0.16, all: 0.45 };

/** The whole trace. A stretch in which no span runs is folded if it is longer than all time in which any does. */
export function windowOfWhole({ duration, from, length, status }: Trace): Window {
  const whole = { from: 0, to: Math.max(1, duration) };
  const isReceived = (_: number, place: number) => status[place] !== ABSENT;
  // This spares most large traces the sorting.
  if (length.some((nanos, place) => 2 * nanos >= duration && isReceived(nanos, place))) {
    return whole;
  }
  const starts = from.filter(isReceived).sort();
  const ends = from
    .map((start, place) => start + length[place]!)
    .filter(isReceived)
    .sort();
  const gaps: Part[] = [];
  starts.forEach((start, i) => i > 0 && start > ends[i - 1]! && gaps.push({ from: ends[i - 1]!, to: start }));
  const busy = duration - lengthOf(gaps);
  const idle = gaps
    .filter((gap) => gap.to - gap.from > Math.max(busy, SHORTEST_FOLD_NANOS))
    .sort((a, b) => b.to - b.from - (a.to - a.from))
    .slice(0, MOST_FOLDS)
    .sort((a, b) => a.from - b.from);
  return idle.length > 0 ? { ...whole, idle } : whole;
}

function lengthOf(parts: Part[]): number {
  return parts.reduce((sum, { from, to }) => sum + to - from, 0);
}

/** Where a time is, as a share of the width; below 0 or above 1 if it is outside the window. */
export function shareOf({ from, to, idle }: Window, at: number): number {
  if (!idle) {
    return (at - from) / (to - from);
  }
  const ofFold = Math.min(FOLD_SHARE.one, FOLD_SHARE.all / idle.length);
  let [skipped, folds] = [0, 0];
  for (const gap of idle) {
    const passed = Math.max(0, Math.min(at, gap.to) - gap.from);
    skipped += passed;
    folds += passed / (gap.to - gap.from);
  }
  return (
    folds * ofFold + ((1 - idle.length * ofFold) * (at - from - skipped)) / Math.max(1, to - from - lengthOf(idle))
  );
}
