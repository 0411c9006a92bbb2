// A request with two server spans counts twice if these are in different fragments of its trace. Joining split traces
// is slow and few services have such requests, so the page first asks the rollups whether it is needed.

import { conditionText, filterOf, FULL_SERVICE, OPERATION } from '../query/conditions';
import { REQUEST_FAILED, REQUESTS } from '../query/spanFilters';
import { shared } from '../state/cache';
import { countsExactly } from '../state/estimates';
import type { Range } from '../state/range';
import { reportEstimate, reportNote } from '../state/work';
import { MAX_TRACES } from './diagnosis';
import { labelOf, valuesOf as storedValuesOf, type MetricsAnswer, type Series } from './metrics';
import { SERVICE } from './releases';
import { measurable } from './server';
import { isBusy } from './settled';
import * as traffic from './traffic';

/** Matches only among the hints at the end of a query, since a filter may have the same text in quotes. */
const UNJOINED_HINT = /join=false(?=[\w=, ]*\)$)/;
const ENTRIES = '(kind = server || kind = consumer)';
/** The consumer spans that may only receive messages for others. Rollups have the names of spans, but no attributes. */
const RECEIVES = `kind = consumer && ${OPERATION} =~ "(?i).*(receive|poll).*"`;

/** The spans that may belong to a request in another fragment. Rollups have a view with exactly these conditions. */
const OPEN =
  `${ENTRIES} && nestedSetParent >= 0 && ` +
  `(span:parentService = "" || (kind = server && ${REQUESTS} && span:parentService = span:service))`;

/** A service that nests its spans has some pair in one fragment if this many of its requests are not split. */
const ENOUGH_WHOLE = 100;
/** It also has one among this many open spans, which otherwise come from callers that send no spans. */
const ENOUGH_OPEN = 1000;
/** Every pair may be split, whatever these limits say, if this share of a service's spans is open, and as many are long. */
const LONG = { share: 0.01, seconds: 10 };

/** A span after the range can still decide whether one inside it is a request. */
const MARGIN_SECONDS = 60;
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

async function countingFor(open: string, { start, end }: Range, signal: AbortSignal): Promise<Counting> {
  const mayJoin = countsExactly() || !(await isBusy());
  const isAtLimit = (await measurable({ start, end: end + MARGIN_SECONDS })).only !== undefined;
  const range = { start, end: mayJoin && !isAtLimit ? end + MARGIN_SECONDS : end };
  const measure = (metric: string, spans: string, ...by: string[]) =>
    storedValuesOf(`{ ${spans} } | ${metric} by (${by.join(', ')}) with (join=false)`, range, signal);
  const count = (spans: string, ...by: string[]) => measure('count_over_time()', spans, ...by);
  const suspects = await count(open, FULL_SERVICE);
  if (suspects.length === 0) {
    return 'unjoined';
  }
  if (countsExactly()) {
    return 'joined';
  }
  const [entries, receives, durations] = await Promise.all([
    count(ENTRIES, FULL_SERVICE, 'kind', REQUEST_FAILED.field),
    count(RECEIVES, FULL_SERVICE),
    measure(`quantile_over_time(duration, ${1 - LONG.share})`, ENTRIES, FULL_SERVICE, 'kind'),
  ]);
  if (!suspects.some((suspect) => mayNest(suspect, entries, receives, durations))) {
    return 'unjoined';
  }
  return mayJoin && sum(entries) <= MAX_TRACES ? 'joined' : 'estimated';
}

/**
 * Whether a service is seen to have several spans for a request, or its fragments cannot rule that out: it has too few
 * requests, long ones, or `receive` spans and other consumer spans, whose jobs may wait in a queue.
 *
 * @param open the number of the service's open spans
 * @param entries the server and consumer spans of all services, by service, kind and `span:requestOutcome`
 * @param receives the `receive` spans of all services, by service
 * @param durations the duration that the share {@link LONG} of the server and consumer spans exceeds, by service and kind
 */
function mayNest(open: Series, entries: Series[], receives: Series[], durations: Series[]): boolean {
  const isOwn = (one: Series) => labelOf(one, FULL_SERVICE) === labelOf(open, FULL_SERVICE);
  const own = entries.filter(isOwn);
  const received = sum(receives.filter(isOwn));
  const ownOf = (kind?: string) => sum(own.filter((one) => labelOf(one, 'kind') === kind));
  const long = durations.filter((one) => isOwn(one) && Number(one.value) >= LONG.seconds);
  return (
    own.some((one) => !labelOf(one, REQUEST_FAILED.field)) ||
    long.some((one) => sum([open]) >= LONG.share * ownOf(labelOf(one, 'kind'))) ||
    (received > 0 && received < ownOf('consumer')) ||
    (sum(own) - 2 * sum([open]) < ENOUGH_WHOLE && sum([open]) < ENOUGH_OPEN)
  );
}

function sum(series: Series[]): number {
  return series.reduce((total, { value = 0 }) => total + Number(value), 0);
}
