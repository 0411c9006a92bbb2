// Whether the server responds. A query may take any time, so a probe of its own tells a slow server from a hung one.

import { QueryObserver } from '@tanstack/query-core';

import { Store, useStore } from './store';
import { cache } from './cache';

const EVERY_MILLIS = 4000;
const EVERY_MILLIS_IN_OUTAGE = 2000;
const DEADLINE_MILLIS = 5000;

let isApiSuspect = false;
const unreachable = new Store(false);
const probes = new QueryObserver(cache, {
  queryKey: ['probe'],
  queryFn: responds,
  initialData: true,
  staleTime: Infinity,
  refetchInterval: ({ state }) => (state.data ? EVERY_MILLIS : EVERY_MILLIS_IN_OUTAGE),
});

function head(address: string, credentials: RequestCredentials): Promise<Response> {
  const signal = AbortSignal.timeout(DEADLINE_MILLIS);
  return fetch(address, { method: 'HEAD', cache: 'no-store', redirect: 'manual', credentials, signal });
}

/**
 * The page itself needs no token, and every proxy forwards it. A proxy may send the API elsewhere, so that is probed
 * too once a request has failed.
 */
async function responds(): Promise<boolean> {
  try {
    if ((await head('./', 'same-origin')).status >= 500) {
      return false;
    }
    isApiSuspect &&= (await head('../api/echo', 'same-origin')).status >= 500;
    return !isApiSuspect;
  } catch {
    // Without HTTP/2, slow queries may hold all six connections of the browser. Anonymous requests have others.
    return (await head('./', 'omit').catch(() => undefined))?.ok ?? false;
  }
}

/** Probes the server while the page is visible. */
export function watchConnection(onRecovery: () => void): void {
  probes.subscribe(({ data }) => {
    if (unreachable.value === data) {
      unreachable.set(!data);
      if (data) {
        onRecovery();
      }
    }
  });
}

/** Probes at once, since a request has failed. */
export function probe(): void {
  isApiSuspect = true;
  void probes.refetch({ cancelRefetch: false });
}

export function isUnreachable(): boolean {
  return unreachable.value;
}

export function useUnreachable(): boolean {
  return useStore(unreachable);
}
