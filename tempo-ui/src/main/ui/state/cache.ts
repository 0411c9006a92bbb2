// The results of requests. They are kept in memory only, and the page reloads when another user signs in.

import { QueryClient, QueryObserver } from '@tanstack/query-core';

import { currentView } from './url';

/** Tells a request apart from others. */
export type Key = (string | number | boolean | undefined)[];

export const cache = new QueryClient({
  defaultOptions: {
    queries: {
      // A server on localhost responds while the browser is offline.
      networkMode: 'always',
      retry: false,
      refetchOnWindowFocus: false,
      // Views tell results apart by their identity.
      structuralSharing: false,
    },
  },
});

/** The key of a request for the tenant and the time range of the view. A range that ends now keeps its key as it moves. */
export function keyInView(key: Key): Key {
  const { tenant, since, start, end, exact } = currentView();
  return [...key, tenant, since, start, end, exact];
}

/**
 * Loads what several parts of a page need, once for each tenant. A failure is not kept.
 *
 * @param staleTime how long the result is used, in milliseconds
 * @param signal if all callers pass one, the request is cancelled with the last of them
 */
export function shared<T>(
  key: Key,
  staleTime: number,
  load: (signal: AbortSignal) => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const options = {
    queryKey: [...key, currentView().tenant],
    queryFn: (context: { signal: AbortSignal }) => load(context.signal),
    staleTime,
  };
  if (signal?.aborted) {
    return Promise.reject(signal.reason);
  }
  signal?.addEventListener(
    'abort',
    new QueryObserver(cache, { ...options, enabled: false }).subscribe(() => {}),
  );
  return cache.fetchQuery(options);
}

/** The result that {@link shared} has loaded last, however old it is. */
export function lastShared<T>(key: Key): T | undefined {
  return cache.getQueryData<T>([...key, currentView().tenant]);
}
