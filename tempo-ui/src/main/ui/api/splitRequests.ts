// A request with two server spans counts twice if these are in different fragments of its trace. Joining split traces
// is slow and few services have such requests, so the page first finds out whether it is needed.

import { conditionText, filterOf, FULL_SERVICE } from '../query/conditions';
import { REQUEST_FAILED, REQUESTS } from '../query/spanFilters';
import { shared } from '../state/cache';
import { countsExactly } from '../state/estimates';
import type { Range } from '../state/range';
import { reportEstimate, reportNote } from '../state/work';
import { MAX_TRACES } from './diagnosis';
import { instantOf, labelOf, valuesOf as storedValuesOf, type MetricsAnswer, type Series } from './metrics';
import { SERVICE } from './releases';
import { measurable } from './server';
import { isBusy } from './settled';
import * as traffic from './traffic';

/** Matches only among the hints at the end of a query, since a filter may have the same text in quotes. */
const UNJOINED_HINT = /join=false(?=[\w=, ]*\)$)/;

/** The spans that may belong to a request in another fragment. Rollups have a view with exactly these conditions. */
const OPEN =
  '(kind = server || kind = consumer) && nestedSetParent >= 0 && ' +
  `(span:parentService = "" || (kind = server && ${REQUESTS} && span:parentService = span:service))`;

/** A span this long after the range is still joined, and can decide whether one inside the range is a request. */
const MARGIN_SECONDS = 3600;
/** The queries of a page are sent within this time, and share one probe. */
const KEPT_MILLIS = 2000;

type Counting = 'unjoined' | 'joined' | 'estimated';

/** As {@link traffic.seriesOf}, but a request counts once. */
export function seriesOf(query: string, range: Range, signal: AbortSignal): Promise<MetricsAnswer> {
  return countingOnce(query, range, (text) => traffic.seriesOf(text, range, signal), signal);
}

/** As {@link traffic.valuesOf}, but a request counts once. */
export function valuesOf(query: string, range: Range, signal: AbortSignal): Promise<Series[]> {
  return countingOnce(query, range, (text) => traffic.valuesOf(text, range, signal), signal);
}

/** Asks a metrics query, and again with split traces joined if it may have counted a request twice. */
async function countingOnce<T>(
  query: string,
  range: Range,
  ask: (query: string) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  if (!UNJOINED_HINT.test(query) || !query.includes(REQUESTS)) {
    return ask(query);
  }
  const services = (filterOf(query) ?? []).filter(({ field }) => [SERVICE, FULL_SERVICE].includes(field));
  const open = [OPEN, ...services.map(conditionText)].join(' && ');
  const key = ['splitRequests', open, range.start, range.end, countsExactly()];
  const [plain, counting] = await Promise.all([
    ask(query),
    shared(key, KEPT_MILLIS, (until) => countingFor(open, range, until), signal),
  ]);
  if (counting === 'estimated') {
    reportEstimate(signal);
    reportNote(signal, 'The counts are estimates: a request whose spans are stored apart may count twice.');
  }
  return counting === 'joined' ? ask(query.replace(UNJOINED_HINT, 'join=true')) : plain;
}

async function countingFor(open: string, range: Range, signal: AbortSignal): Promise<Counting> {
  const mayJoin = countsExactly() || !(await isBusy());
  const wider = { start: range.start, end: range.end + MARGIN_SECONDS };
  const isAtLimit = (await measurable(wider)).only !== undefined;
  const ofOpen = `{ ${open} } | count_over_time() by (${FULL_SERVICE}) with (join=false)`;
  const suspects = (await storedValuesOf(ofOpen, mayJoin && !isAtLimit ? wider : range, signal)).map(serviceOf);
  if (suspects.length === 0) {
    return 'unjoined';
  }
  if (countsExactly()) {
    return 'joined';
  }
  if (!mayJoin) {
    return 'estimated';
  }
  // Most open spans are calls from other services. One joined count shows that, and spares the page's other joins.
  const ofRequests = `{ ${REQUESTS} } | count_over_time() by (${FULL_SERVICE}, ${REQUEST_FAILED.field})`;
  const unjoined = await storedValuesOf(`${ofRequests} with (join=false)`, range, signal);
  if (unjoined.reduce((total, { value = 0 }) => total + Number(value), 0) > MAX_TRACES) {
    return 'estimated';
  }
  const joined = await instantOf(`${ofRequests} with (join=true, extrapolate=false)`, range, signal);
  const ofSuspects = (all: Series[]) =>
    all
      .filter((one) => suspects.includes(serviceOf(one)))
      .map(({ labels, value }) => JSON.stringify([labels, value]))
      .sort()
      .join();
  const isSame = joined.status !== 'PARTIAL' && ofSuspects(joined.series ?? []) === ofSuspects(unjoined);
  return isSame ? 'unjoined' : 'joined';
}

function serviceOf(series: Series): string | undefined {
  return labelOf(series, FULL_SERVICE);
}
