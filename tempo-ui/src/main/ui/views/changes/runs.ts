import { valuesOf } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { tracesOf, type FoundTrace } from '../../api/search';
import { textAt } from '../../api/values';
import { conditionsOf } from '../../query/conditions';
import { alsoWith, REQUESTS, selecting } from '../../query/spanFilters';
import type { Range } from '../../state/range';

/** With more requests than this, a server is not a developer's. */
const MOST_REQUESTS = 1000;
const ENTRIES = 'kind = server || kind = consumer';
const PROCESS = ['service.instance.id', 'process.pid'];

/** Two runs of a service, one after the other. Times are in unix seconds. */
export interface Restart {
  service: string;
  /** The first request of the previous run, and that of the last. */
  previous: number;
  last: number;
}

/** The last restart in a range that was followed by a request; undefined if there is none, or much traffic. */
export async function lastRestart(spans: string, range: Range, signal: AbortSignal): Promise<Restart | undefined> {
  if (await isFilterBusy(spans, range, signal)) {
    return undefined;
  }
  const fields = [SERVICE, ...PROCESS.map((key) => `resource.${key}`)].join(', ');
  // A frequent job alone can exceed the limit.
  for (const requests of [REQUESTS, ENTRIES]) {
    const query = `${alsoWith(spans, requests)} | select(${fields})`;
    const traces = await tracesOf({ query, range, limit: MOST_REQUESTS }, signal);
    if (traces.length < MOST_REQUESTS) {
      return restartIn(traces);
    }
  }
  return undefined;
}

/**
 * On a busy server, listing a narrow filter's traces reads from all blocks, and takes far longer than counting them.
 * Without a filter the list ends in the newest block, and a query that relates spans cannot be counted without joins.
 */
async function isFilterBusy(spans: string, range: Range, signal: AbortSignal): Promise<boolean> {
  if (!conditionsOf(selecting(spans))?.length) {
    return false;
  }
  // Only roots are a lower bound for the traces, since one trace can have many requests to other services.
  const roots = alsoWith(spans, `(${ENTRIES}) && nestedSetParent < 0`);
  const [counted] = await valuesOf(`${roots} | count_over_time() with (join=false)`, range, signal);
  return Number(counted?.value ?? 0) >= MOST_REQUESTS;
}

/** Processes whose requests alternate are replicas, and not runs. */
export function restartIn(traces: FoundTrace[]): Restart | undefined {
  const services = new Map<string, Map<string, { first: number; last: number }>>();
  for (const { startTimeUnixNano, spanSets } of traces) {
    // The sides of a comparison are whole traces.
    const at = Math.floor(Number(startTimeUnixNano) / 1e9);
    for (const { attributes } of spanSets?.[0]?.spans ?? []) {
      const service = textAt(attributes, 'service.name') ?? '';
      const process = PROCESS.map((key) => textAt(attributes, key)).join();
      const runs = services.get(service) ?? new Map<string, { first: number; last: number }>();
      const { first = at, last = at } = runs.get(process) ?? {};
      services.set(service, runs.set(process, { first: Math.min(first, at), last: Math.max(last, at) }));
    }
  }
  const restarts = [...services]
    .flatMap(([service, runs]) => {
      const [last, previous, ...earlier] = [...runs.values()].sort((a, b) => b.first - a.first);
      const areInTurn = previous && previous.last < last!.first && earlier.every((run) => run.last <= previous.first);
      return areInTurn ? [{ service, previous: previous.first, ended: previous.last, last: last!.first }] : [];
    })
    .sort((a, b) => b.last - a.last);
  // Services that were restarted together begin their run with the first request to any of them.
  const first = restarts.findLast(({ last }) => last > restarts[0]!.ended);
  return first && { service: first.service, previous: first.previous, last: first.last };
}
