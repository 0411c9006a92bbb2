import type { Range } from '../state/range';
import { SERVICE } from './releases';
import { tracesOf, type FoundTrace } from './search';
import { textAt } from './values';

export interface Link {
  traceId: string;
  spanId: string;
}

/** A span at one end of a link. */
export interface LinkedSpan {
  trace: FoundTrace;
  spanId: string;
  service: string;
  name: string;
  /** Whether it sends or receives a message. */
  isMessaging: boolean;
  /** Unix nanoseconds. */
  start: bigint;
  end: bigint;
}

/** How far apart in time the ends of a link are looked for. */
export const LINK_HOURS = 6;
export const MOST_LINKS = 50;

/** The query for the spans that link to a span; without one, those of other traces that link to the trace. */
export function linkingTo(traceId: string, spanId?: string): string {
  // The field has no leading zeros.
  const trace = JSON.stringify(traceId.replace(/^0+/, ''));
  return `{ link:traceID = ${trace} && ${spanId ? `link:spanID = ${JSON.stringify(spanId)}` : `trace:id != ${trace}`} }`;
}

/** The spans that the first links lead to, as far as they are stored. */
export async function targetsOf(links: Link[], near: Range, signal: AbortSignal): Promise<LinkedSpan[]> {
  const each = links
    .filter(({ traceId, spanId }) => traceId && spanId)
    .slice(0, MOST_LINKS)
    .map(({ traceId, spanId }) => `(trace:id = ${JSON.stringify(traceId)} && span:id = ${JSON.stringify(spanId)})`);
  const range = { start: Math.max(1, near.start - 3600 * LINK_HOURS), end: near.end };
  return each.length === 0 ? [] : linkedSpans(`{ ${each.join(' || ')} }`, range, signal);
}

export async function linkedSpans(filter: string, range: Range, signal: AbortSignal): Promise<LinkedSpan[]> {
  const query = `${filter} | select(name, kind, ${SERVICE}) with (details=true)`;
  return (await tracesOf({ query, range, limit: MOST_LINKS }, signal)).flatMap((trace) =>
    (trace.spanSets?.[0]?.spans ?? []).map(({ spanID, name = '', attributes, startTimeUnixNano, durationNanos }) => ({
      trace,
      spanId: spanID,
      service: textAt(attributes, 'service.name') ?? '',
      name,
      isMessaging: ['producer', 'consumer'].includes(textAt(attributes, 'kind') ?? ''),
      start: BigInt(startTimeUnixNano),
      end: BigInt(startTimeUnixNano) + BigInt(durationNanos ?? 0),
    })),
  );
}
