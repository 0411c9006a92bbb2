import { useEffect, useState } from 'preact/hooks';

import { awaited, byClock } from './clock';
import { afterMainContent, leading } from './deferral';
import { useRetries } from './retry';
import { CANCELLED, Work } from './work';

/** Parts of a result that comes sooner would only flicker. */
const INTERIM_AFTER_MS = 700;

export interface Answer<T> {
  /** The last result; kept while the next one is loading. */
  value?: T;
  failure?: unknown;
  running: boolean;
  /** Whether the value is a part of the running request's result. */
  isInterim?: boolean;
}

/**
 * Sends the request on mount, and again whenever one of `causes` changes. The user can cancel it. A request may `show`
 * what it has so far, which stays if it fails. The page does not show that it waits for a request `inBackground`.
 * One that is `deferred` waits for the page's main content, which is all requests that are not.
 */
export function useAnswer<T>(
  ask: (signal: AbortSignal, show: (interim: T) => void) => Promise<T>,
  causes: unknown[],
  { inBackground = false, deferred = false } = {},
): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({ running: true });
  const retries = useRetries(answer.failure);
  useEffect(() => {
    let interim: T | undefined;
    const work = new Work(() => setAnswer({ value: interim, failure: CANCELLED, running: false }));
    // What the clock asks for replaces the old answer without a sign, and only as a whole.
    const isQuiet = byClock();
    if (inBackground || isQuiet) {
      work.end();
    }
    const due = performance.now() + INTERIM_AFTER_MS;
    let timer: number | undefined;
    const show = (value: T) => {
      if (isQuiet) {
        return;
      }
      interim = value;
      clearTimeout(timer);
      timer = setTimeout(
        () => work.signal.aborted || setAnswer({ value, running: true, isInterim: true }),
        due - performance.now(),
      );
    };
    const settle = (outcome: Partial<Answer<T>>) => {
      if (!work.signal.aborted) {
        clearTimeout(timer);
        work.end();
        setAnswer({ ...outcome, running: false });
      }
    };
    if (!isQuiet) {
      setAnswer((old) => ({ value: old.value, running: true }));
    }
    const request = deferred
      ? afterMainContent().then(() => {
          work.signal.throwIfAborted();
          return ask(work.signal, show);
        })
      : ask(work.signal, show);
    if (!deferred) {
      leading(request);
    }
    awaited(
      request.then(
        (value) => settle({ value }),
        (failure: unknown) => settle({ value: isQuiet ? answer.value : interim, failure }),
      ),
    );
    return () => work.abort();
  }, [...causes, retries]);
  return answer;
}
