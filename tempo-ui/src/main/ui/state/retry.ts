import { useEffect, useState } from 'preact/hooks';

import { Store } from './store';

const clicks = new Store(0);

/** Repeats every request of the page that has failed. */
export function retry(): void {
  clicks.set(clicks.value + 1);
}

/** A number that grows when {@link retry} is called during a failure. */
export function useRetries(failure: unknown): number {
  const [retries, setRetries] = useState(0);
  useEffect(() => clicks.subscribe(() => failure !== undefined && setRetries((n) => n + 1)), [failure]);
  return retries;
}
