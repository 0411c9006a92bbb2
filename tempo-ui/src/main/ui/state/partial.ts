import { useEffect, useState } from 'preact/hooks';

const listeners = new Set<(message: string) => void>();

/** Reports why a server response is incomplete or approximate. */
export function reportPartial(message: string): void {
  listeners.forEach((reported) => reported(message));
}

/** The first such message since one of `causes` changed; empty if there was none. */
export function usePartial(causes: unknown[]): string {
  const [first, setFirst] = useState('');
  useEffect(() => {
    const reported = (message: string) => setFirst((known) => known || message);
    setFirst('');
    listeners.add(reported);
    return () => void listeners.delete(reported);
  }, causes);
  return first;
}
