import { apiAddress, ask, askJson } from './client';
import { countOf } from './metrics';
import { requestsOf } from './requests';
import { END_OF_TIME, type SearchAnswer } from './search';

/** More traces are counted by a metrics query. */
const MOST_LISTED = 10_000;
const LOOK_EVERY_MILLIS = 500;
const ROOTS = '{ nestedSetParent < 0 }';
const ALL_TIME = { start: 1, end: END_OF_TIME };

/** The traces that a tenant has at one moment. */
export interface StoredTraces {
  count: number;
  isEstimate: boolean;
}

interface Redaction {
  id: string;
  state: 'rewriting' | 'deleting' | 'done' | 'failed';
  problem?: string;
  waitingFor?: string;
}

export async function storedTraces(signal: AbortSignal): Promise<StoredTraces> {
  const parameters = { q: '{ }', ...ALL_TIME, limit: MOST_LISTED, spss: 1, page: 'first' };
  const { traces = [], nextPage, message } = await askJson<SearchAnswer>('api/search', parameters, signal);
  if (!nextPage && !message) {
    return { count: traces.length, isEstimate: false };
  }
  const [roots, all] = await Promise.all([countOf(ROOTS, ALL_TIME, signal), requestsOf('{ }', ALL_TIME, signal)]);
  const rootless = all.lacksRoots ? all.requests - (await requestsOf(ROOTS, ALL_TIME, signal)).requests : 0;
  return { count: roots + rootless, isEstimate: true };
}

/** Redacts all traces, and resolves once no query finds them. `onWaiting` gets the server's current obstacle. */
export async function redactAll(onWaiting: (obstacle?: string) => void): Promise<void> {
  const response = await ask(apiAddress('api/redactions'), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    // A search lists no log records without spans, and a time range would depend on a clock.
    body: JSON.stringify({ query: '{ }', keepLaterSpans: true }),
  });
  let redaction = (await response.json()) as Redaction;
  while (redaction.state === 'rewriting') {
    await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MILLIS));
    redaction = await askJson<Redaction>(`api/redactions/${redaction.id}`);
    onWaiting(redaction.waitingFor);
  }
  if (redaction.state === 'failed') {
    throw new Error(`The traces were not deleted: ${redaction.problem}`);
  }
}
