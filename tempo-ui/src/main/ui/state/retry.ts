import { useEffect, useState } from 'preact/hooks';

const listeners = new Set<() => void>();

/** Repeats every request of the page that has failed. */
export function retry(): void {
  [...listeners].forEach((repeat) => repeat());
}

/** A number that grows when {@link retry} is called during a failure. */
export function useRetries(failure: unknown): number {
  const [retries, setRetries] = useState(0);
  useEffect(() => {
    const repeat = () => failure !== undefined && setRetries((n) => n + 1);
    listeners.add(repeat);
    return () => void listeners.delete(repeat);
  }, [failure]);
  return retries;
}
