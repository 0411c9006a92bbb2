import { useEffect, useState } from 'preact/hooks';

import { useRetries } from './retry';
import { CANCELLED, Work } from './work';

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
 * what it has so far, which stays if it fails.
 */
export function useAnswer<T>(
  ask: (signal: AbortSignal, show: (interim: T) => void) => Promise<T>,
  causes: unknown[],
): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({ running: true });
  const retries = useRetries(answer.failure);
  useEffect(() => {
    let interim: T | undefined;
    const work = new Work(() => setAnswer({ value: interim, failure: CANCELLED, running: false }));
    const show = (value: T) => {
      if (!work.signal.aborted) {
        interim = value;
        setAnswer({ value, running: true, isInterim: true });
      }
    };
    const settle = (outcome: Partial<Answer<T>>) => {
      if (!work.signal.aborted) {
        work.end();
        setAnswer({ ...outcome, running: false });
      }
    };
    setAnswer((old) => ({ value: old.value, running: true }));
    ask(work.signal, show).then(
      (value) => settle({ value }),
      (failure: unknown) => settle({ value: interim, failure }),
    );
    return () => work.abort();
  }, [...causes, retries]);
  return answer;
}
