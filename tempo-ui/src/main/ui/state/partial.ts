import { useEffect, useState } from 'preact/hooks';

import { Store } from './store';

const latest = new Store('');

/** Reports why a server response is incomplete or approximate. */
export function reportPartial(message: string): void {
  latest.set(message);
}

/** The first such message since one of `causes` changed; empty if there was none. */
export function usePartial(causes: unknown[]): string {
  const [first, setFirst] = useState('');
  useEffect(() => {
    setFirst('');
    return latest.subscribe((message) => setFirst((known) => known || message));
  }, causes);
  return first;
}
