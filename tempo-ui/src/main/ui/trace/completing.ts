import { useMemo } from 'preact/hooks';

import { usePoll } from '../state/answer';
import type { Trace } from './model';
import { OpenTrace } from './openTrace';

/** A trace that ended less than this long ago may still receive spans. */
const YOUNG_MILLIS = 60_000;
/** Pauses between requests; the list starts over when spans have arrived. */
const PAUSES_MILLIS = [2000, 2000, 2000, 4000, 5000, 10_000, 15_000, 30_000, 60_000];
/** A pause is at least this multiple of the last request's duration. */
const IDLE_FACTOR = 10;

export function receivedIn({ count, absent }: Trace): number {
  return count - absent;
}

function mayGrow(trace: Trace): boolean {
  return (
    trace.count === 0 ||
    trace.absent > 0 ||
    Number(trace.start / 1_000_000n) + trace.duration / 1e6 > Date.now() - YOUNG_MILLIS
  );
}

/** The latest state of a trace, which is polled while it is recent, incomplete or not found. */
export function useCompleted(first: OpenTrace | undefined): OpenTrace | undefined {
  const polled = useMemo(() => ({ open: first, worker: new AbortController(), round: 0, took: 0 }), [first]);
  const poll = async (signal: AbortSignal) => {
    const [began, worker] = [performance.now(), new AbortController()];
    polled.round++;
    const open = await OpenTrace.read(first!.id, AbortSignal.any([signal, worker.signal]));
    polled.took = performance.now() - began;
    // Aborting ends the worker that holds a large trace.
    if (receivedIn(open.trace) > receivedIn(polled.open!.trace)) {
      polled.worker.abort();
      Object.assign(polled, { open, worker, round: 0 });
    } else {
      worker.abort();
    }
    return polled.open;
  };
  const pause = () => {
    const { open, round, took } = polled;
    const goesOn = open !== undefined && !first!.isFile && round < PAUSES_MILLIS.length && mayGrow(open.trace);
    return goesOn && Math.max(PAUSES_MILLIS[round]!, IDLE_FACTOR * took);
  };
  return usePoll(poll, [polled], pause) ?? first;
}
