import { occupied, seriesOf } from '../api/metrics';
import type { Range } from '../state/range';
import { conditionsOf, narrowed } from './conditions';
import { stagesOf } from './stages';
import { tokenize } from './tokens';

/** Requests are the entry spans of services, and the roots of traces. */
export const REQUESTS = 'kind = server || kind = consumer || nestedSetParent < 0';

/** The span filter of a query: the part before its metrics stage or hints. */
export function selecting(query: string): string {
  return stagesOf(query).spans || '{ }';
}

/** The spans of a query that also match an expression. */
export function alsoWith(query: string, expression: string): string {
  return narrowed(selecting(query), { field: '', operator: '', value: `(${expression})` });
}

export function hasPipe(query: string): boolean {
  return tokenize(query).some(({ text }) => text === '|');
}

/**
 * The spans that match an expression, anywhere in the traces that a query finds. After a pipeline, TraceQL can only
 * reach the pipeline's own spans.
 */
export function inTracesOf(query: string, expression: string): string {
  const [spans, filter] = [selecting(query), `{ ${expression} }`];
  if (/^\{\s*\}$/.test(spans) || spans === filter) {
    return filter;
  }
  return hasPipe(spans) ? `${spans} | ${filter}` : `(${spans} && ${filter}) | ${filter}`;
}

/** Whether a query leaves open which of a service's spans are meant. */
export function leavesSpansOpen(query: string): boolean {
  return conditionsOf(selecting(query))?.every(({ field }) => /^(resource\.|status$|duration$)/.test(field)) ?? false;
}

const SHORTEST_SECONDS = 60;

/** The part of a range that has spans, if that is under a quarter of it; else the whole range. */
export async function fitted(spans: string, range: Range, signal: AbortSignal): Promise<Range> {
  const length = range.end - range.start;
  const part = occupied(
    (await seriesOf(`${spans} | count_over_time() with (exemplars=false, sample=true)`, range, signal)).series ?? [],
    range,
  );
  if (!part || 4 * Math.max(SHORTEST_SECONDS, part.end - part.start) >= length) {
    return range;
  }
  return fitted(
    spans,
    { start: Math.max(range.start, Math.min(part.start, part.end - SHORTEST_SECONDS)), end: part.end },
    signal,
  );
}
