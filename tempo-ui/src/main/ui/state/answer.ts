import { useEffect, useState } from 'preact/hooks';

import { useRetries } from './retry';

export interface Answer<T> {
  /** The last result; kept while the next one is loading. */
  value?: T;
  failure?: unknown;
  running: boolean;
}

/** Sends the request on mount, and again whenever one of `causes` changes. */
export function useAnswer<T>(ask: (signal: AbortSignal) => Promise<T>, causes: unknown[]): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({ running: true });
  const retries = useRetries(answer.failure);
  useEffect(() => {
    const control = new AbortController();
    setAnswer((old) => ({ value: old.value, running: true }));
    ask(control.signal).then(
      (value) => control.signal.aborted || setAnswer({ value, running: false }),
      (failure: unknown) => control.signal.aborted || setAnswer({ failure, running: false }),
    );
    return () => control.abort();
  }, [...causes, retries]);
  return answer;
}
