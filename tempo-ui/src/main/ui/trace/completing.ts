import { useEffect, useState } from 'preact/hooks';

import { pause } from '../state/clock';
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
  const [latest, setLatest] = useState<{ first: OpenTrace; open: OpenTrace }>();
  useEffect(() => {
    if (!first || first.isFile) {
      return undefined;
    }
    // Aborting also ends the worker that holds a large trace.
    let [shown, reading] = [new AbortController(), new AbortController()];
    let ended = false;
    void (async () => {
      let { trace } = first;
      for (let round = 0, took = 0; round < PAUSES_MILLIS.length && mayGrow(trace); round++) {
        await pause(Math.max(PAUSES_MILLIS[round]!, IDLE_FACTOR * took));
        if (ended) {
          return;
        }
        const began = performance.now();
        reading = new AbortController();
        const open = await OpenTrace.read(first.id, reading.signal).catch(() => undefined); // the next round tries again
        took = performance.now() - began;
        if (open && !ended && receivedIn(open.trace) > receivedIn(trace)) {
          [shown, reading] = [reading, shown];
          trace = open.trace;
          round = -1;
          setLatest({ first, open });
        }
        reading.abort();
      }
    })();
    return () => {
      ended = true;
      shown.abort();
      reading.abort();
    };
  }, [first]);
  return latest && latest.first === first ? latest.open : first;
}
