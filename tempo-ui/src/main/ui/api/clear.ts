import { apiAddress, ask, askJson } from './client';
import { countOf } from './metrics';
import { requestsOf } from './requests';
import { END_OF_TIME, type SearchAnswer } from './search';

/** The most ids that a redaction takes. */
const MOST_IDS = 10_000;
const LOOK_EVERY_MILLIS = 500;
const ROOTS = '{ nestedSetParent < 0 }';
const ALL_TIME = { start: 1, end: END_OF_TIME };

/** The traces that a tenant has at one moment. */
export interface StoredTraces {
  count: number;
  /** The redaction's selector. Ids spare every later trace; too many traces are selected by their start instead. */
  selector: { traceIds: string[] } | { query: string; end: string };
}

interface Redaction {
  id: string;
  state: 'rewriting' | 'deleting' | 'done' | 'failed';
  problem?: string;
  waitingFor?: string;
}

export async function storedTraces(signal: AbortSignal): Promise<StoredTraces> {
  const parameters = { q: '{ }', ...ALL_TIME, limit: MOST_IDS, spss: 1, page: 'first' };
  const { traces = [], nextPage, message } = await askJson<SearchAnswer>('api/search', parameters, signal);
  if (!nextPage && !message) {
    return { count: traces.length, selector: { traceIds: traces.map(({ traceID }) => traceID) } };
  }
  const end = new Date();
  const range = { start: 1, end: Math.ceil(end.getTime() / 1000) };
  const [roots, all] = await Promise.all([countOf(ROOTS, range, signal), requestsOf('{ }', range, signal)]);
  const rootless = all.lacksRoots ? all.requests - (await requestsOf(ROOTS, range, signal)).requests : 0;
  return { count: roots + rootless, selector: { query: '{ }', end: end.toISOString() } };
}

/** Redacts traces, and resolves once no query finds them. `onWaiting` gets the server's current obstacle. */
export async function redact({ selector }: StoredTraces, onWaiting: (obstacle?: string) => void): Promise<void> {
  const response = await ask(apiAddress('api/redactions'), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ ...selector, keepLaterSpans: true }),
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
