// Metrics of the traffic as it was before sampling. The hint is used only if some traces of the page's time range
// have a weight.

import { keyInView, lastShared, shared } from '../state/cache';
import { rangeOf, type Range } from '../state/range';
import { currentView } from '../state/url';
import { reportNote } from '../state/work';
import { askJson } from './client';
import * as stored from './metrics';
import { settled } from './settled';

const REMEMBERED_MS = 60_000;
const HINT = 'extrapolate=true';

export function seriesOf(
  query: string,
  range: Range,
  signal: AbortSignal,
  step?: number,
): Promise<stored.MetricsAnswer> {
  return weighted(query, (text) => stored.seriesOf(text, range, signal, step), signal);
}

export function valuesOf(query: string, range: Range, signal: AbortSignal): Promise<stored.Series[]> {
  return weighted(query, (text) => stored.valuesOf(text, range, signal), signal);
}

/** Whether the answers for the current view are estimates, and not counts of the stored traces. */
export async function isWeighted(signal: AbortSignal): Promise<boolean> {
  const load = async (until: AbortSignal) => {
    const range = await settled(rangeOf(currentView()));
    return (await askJson<{ withThreshold: number }>('api/sampling', { ...range }, until)).withThreshold > 0;
  };
  try {
    return await shared(keyInView(['sampling']), REMEMBERED_MS, load, signal);
  } catch (failure) {
    signal.throwIfAborted();
    reportNote(
      signal,
      `The figures count only stored traces, which may be sampled. Run the query again to check: ${(failure as Error).message}`,
    );
    return false;
  }
}

/** Most data has no weights, so the plain query does not wait for the probe. */
async function weighted<T>(query: string, ask: (query: string) => Promise<T>, signal: AbortSignal): Promise<T> {
  const wasSampled = lastShared<boolean>(keyInView(['sampling']));
  const [plain, isSampled] = await Promise.all([wasSampled ? undefined : ask(query), isWeighted(signal)]);
  if (!isSampled) {
    return plain ?? ask(query);
  }
  const answer = await ask(stored.withHint(query, HINT));
  reportNote(
    signal,
    'These traces were sampled. Charts and tables estimate all requests by the weights of their spans; lists count only stored traces.',
  );
  return answer;
}
