// Metrics of the traffic as it was before sampling. The hint is used only if some traces of the page's time range
// have a weight.

import { reportNote } from '../state/partial';
import { rangeOf } from '../state/range';
import { currentView } from '../state/url';
import { askJson } from './client';
import * as stored from './metrics';
import { settled } from './settled';

const REMEMBERED_MS = 60_000;
const HINT = 'extrapolate=true';

/** Whether the traces of a view are sampled; a promise until that is known. */
interface Probe {
  view: string;
  until: number;
  /** The signals of the requests that wait for it. It is aborted with the last of them. */
  waiting: Set<AbortSignal | undefined>;
  control: AbortController;
  sampled: boolean | Promise<boolean>;
}

let last: Probe | undefined;

export const seriesOf: typeof stored.seriesOf = (query, range, signal, step) =>
  weighted(query, (text) => stored.seriesOf(text, range, signal, step), signal);

export const valuesOf: typeof stored.valuesOf = (query, range, signal) =>
  weighted(query, (text) => stored.valuesOf(text, range, signal), signal);

/** Whether the answers for the current view are estimates, and not counts of the stored traces. */
export async function isWeighted(signal?: AbortSignal): Promise<boolean> {
  return isSampled(signal);
}

/** Most data has no weights, so the plain query does not wait for the probe. */
async function weighted<T>(query: string, ask: (query: string) => Promise<T>, signal?: AbortSignal): Promise<T> {
  const known = isSampled(signal);
  if (known !== true) {
    const [plain, sampled] = await Promise.all([ask(query), known]);
    if (!sampled) {
      return plain;
    }
  }
  const answer = await ask(stored.withHint(query, HINT));
  reportNote(
    'These traces were sampled. Charts and tables estimate all requests by the weights of their spans; lists count only stored traces.',
  );
  return answer;
}

function isSampled(signal?: AbortSignal): Probe['sampled'] {
  const { tenant, since, start, end } = currentView();
  const view = JSON.stringify([tenant, since, start, end]);
  const probe =
    last?.view === view && last.until > Date.now() && !last.control.signal.aborted ? last : (last = probeOf(view));
  probe.waiting.add(signal);
  signal?.addEventListener('abort', () => {
    probe.waiting.delete(signal);
    if (probe.waiting.size === 0 && typeof probe.sampled !== 'boolean') {
      probe.control.abort();
    }
  });
  return probe.sampled;
}

function probeOf(view: string): Probe {
  const control = new AbortController();
  const sampled = settled(rangeOf(currentView()))
    .then((range) => askJson<{ withThreshold: number }>('api/sampling', { ...range }, control.signal))
    .then(
      ({ withThreshold }) => (probe.sampled = withThreshold > 0),
      (failure: Error) => {
        if (!control.signal.aborted) {
          reportNote(
            `The figures count only stored traces, which may be sampled. Run the query again to check: ${failure.message}`,
          );
          // The next query asks again.
          control.abort();
        }
        return false;
      },
    );
  const probe: Probe = { view, until: Date.now() + REMEMBERED_MS, waiting: new Set(), control, sampled };
  return probe;
}
