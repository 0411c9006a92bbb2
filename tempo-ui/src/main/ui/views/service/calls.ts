import { MAX_TRACES } from '../../api/diagnosis';
import { mapOf, type Graph } from '../../api/map';
import { labelOf, valuesOf, type Series } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { REQUESTS } from '../../query/spanFilters';
import { countsExactly } from '../../state/estimates';
import type { PartProps } from './part';

/** The map of all traces has enough sampled calls of a service that serves one request in this many. */
const RAREST = 1000;

/**
 * Loads a map with the calls from and to a service, and tells whether the range is too large to scan its spans. The
 * server never samples a map that has a filter, so in such a range a busy service takes the map of all traces.
 */
export async function callsOf(
  { service, spans, range, view }: PartProps,
  signal: AbortSignal,
): Promise<Graph & { isLarge: boolean }> {
  const served = countsExactly()
    ? []
    : await valuesOf(`{ ${REQUESTS} } | count_over_time() by (${SERVICE}) with (join=false)`, range, signal);
  const sum = (series: Series[]) => series.reduce((total, { value = 0 }) => total + Number(value), 0);
  const own = served.filter((series) => `/${service}`.endsWith(`/${labelOf(series, SERVICE)}`));
  const isLarge = sum(served) > MAX_TRACES;
  const ofAll = isLarge && !view.q && RAREST * sum(own) > sum(served);
  return { ...(await mapOf(ofAll ? '{ }' : spans, range, signal)), isLarge };
}
