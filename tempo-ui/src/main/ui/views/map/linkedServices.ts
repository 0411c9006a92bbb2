import { LINK_HOURS, MOST_LINKS, targetsOf } from '../../api/links';
import { labelOf, valuesOf } from '../../api/metrics';
import { SERVICE } from '../../api/releases';
import { tracesOf } from '../../api/search';
import { textAt } from '../../api/values';
import { conditionText, type Condition } from '../../query/conditions';
import { inTracesOf } from '../../query/spanFilters';
import type { Range } from '../../state/range';

/** Spans of one service that link to those of another; the arrow points to the former, as a message goes. */
export interface ServiceLink {
  from: string;
  to: string;
  spans: Condition[];
}

const HAS_LINK: Condition = { field: 'link:spanID', operator: '!=', value: 'nil' };
const MOST_SERVICES = 20;

/**
 * A link names only ids, and TraceQL cannot follow it. So the newest links of each service are looked up, in the last
 * hours of the range, since no rollup has links.
 */
export async function serviceLinksOf(
  query: string,
  { start, end }: Range,
  signal: AbortSignal,
): Promise<ServiceLink[]> {
  const range = { start: Math.max(start, end - 3600 * LINK_HOURS), end };
  const linksTo = async (to: string) => {
    const spans = [{ field: SERVICE, operator: '=', value: JSON.stringify(to) }, HAS_LINK];
    const filter = inTracesOf(query, spans.map(conditionText).join(' && '));
    const traces = await tracesOf(
      { query: `${filter} | select(link:traceID, link:spanID)`, range, limit: MOST_LINKS },
      signal,
    );
    const links = traces
      .map(({ spanSets }) => spanSets?.[0]?.spans?.[0]?.attributes)
      .map((values) => ({
        traceId: textAt(values, 'link:traceID') ?? '',
        spanId: textAt(values, 'link:spanID') ?? '',
      }));
    const services = new Set((await targetsOf(links, range, signal)).map(({ service }) => service));
    return [...services].filter((from) => from !== to).map((from) => ({ from, to, spans }));
  };
  const linking = await valuesOf(
    `${inTracesOf(query, conditionText(HAS_LINK))} | count_over_time() by (${SERVICE}) | topk(${MOST_SERVICES})`,
    range,
    signal,
  );
  return (
    await Promise.all(linking.filter(({ value }) => Number(value)).map((one) => linksTo(labelOf(one, SERVICE) ?? '')))
  ).flat();
}
