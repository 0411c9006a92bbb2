import { useEffect, useState } from 'preact/hooks';

import { useRetries } from './retry';
import { CANCELLED, Work } from './work';

export interface Answer<T> {
  /** The last result; kept while the next one is loading. */
  value?: T;
  failure?: unknown;
  running: boolean;
}

/** Sends the request on mount, and again whenever one of `causes` changes. The user can cancel it. */
export function useAnswer<T>(ask: (signal: AbortSignal) => Promise<T>, causes: unknown[]): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({ running: true });
  const retries = useRetries(answer.failure);
  useEffect(() => {
    const work = new Work(() => setAnswer({ failure: CANCELLED, running: false }));
    const settle = (outcome: Partial<Answer<T>>) => {
      if (!work.signal.aborted) {
        work.end();
        setAnswer({ ...outcome, running: false });
      }
    };
    setAnswer((old) => ({ value: old.value, running: true }));
    ask(work.signal).then(
      (value) => settle({ value }),
      (failure: unknown) => settle({ failure }),
    );
    return () => work.abort();
  }, [...causes, retries]);
  return answer;
}
