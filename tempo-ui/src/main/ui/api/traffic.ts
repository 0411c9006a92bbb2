import { reportNote } from '../state/partial';
import type { Range } from '../state/range';
import { currentView } from '../state/url';
import { countOf, seriesOf, valuesOf } from './metrics';
import { tracesOf } from './search';

const PROBED_TRACES = 30;
const REMEMBERED_MS = 60_000;
const HINT = 'extrapolate=true';

const STORED = { countOf, seriesOf, valuesOf };

const WEIGHTED: typeof STORED = {
  countOf: (spans, range, signal, hints = '') => countOf(spans, range, signal, weighted(hints)),
  seriesOf: (query, ...rest) => seriesOf(weighted(query), ...rest),
  valuesOf: (query, ...rest) => valuesOf(weighted(query), ...rest),
};

let last: { view: string; until: number; sampled: Promise<boolean> } | undefined;

/**
 * Metrics of the traffic as it was before sampling. Rollups cannot answer weighted queries, so these are used only if
 * some traces of the range have a sampling threshold.
 */
export async function trafficIn(range: Range): Promise<typeof STORED> {
  const { tenant, since, start, end } = currentView();
  const view = JSON.stringify([tenant, since, start, end]);
  if (last?.view !== view || last.until < Date.now()) {
    last = { view, until: Date.now() + REMEMBERED_MS, sampled: isSampled(range) };
  }
  if (!(await last.sampled)) {
    return STORED;
  }
  reportNote(
    'These traces were sampled. Charts and tables estimate all requests by the threshold in the trace state; lists count only stored traces.',
  );
  return WEIGHTED;
}

/** Looks at the end of the range and near its start, because sampling may have changed in between. */
async function isSampled({ start, end }: Range): Promise<boolean> {
  const newestUpTo = (second: number) =>
    // The queries that follow report what is wrong with the server or the range.
    tracesOf({ query: '{ } with (details="sampling")', range: { start, end: second }, limit: PROBED_TRACES }).catch(
      () => [],
    );
  const traces = await Promise.all([end, start + Math.ceil((end - start) / 4)].map(newestUpTo));
  return traces.flat().some(({ request }) => request?.adjustedCount);
}

function weighted(query: string): string {
  return /\bwith \([^()]*\)$/.test(query) ? `${query.slice(0, -1)}, ${HINT})` : `${query} with (${HINT})`;
}
