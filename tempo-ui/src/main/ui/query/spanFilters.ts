import { occupied, seriesOf, stepOf, type MetricsAnswer, type Series } from '../api/metrics';
import type { Range } from '../state/range';
import { conditionsOf, narrowed, operandsOf, splitExclusion } from './conditions';
import { stagesOf } from './stages';
import { tokenize } from './tokens';

/** Requests are the entry spans of services, and the roots of traces unless they are calls. */
export const REQUESTS = 'kind = server || kind = consumer || (nestedSetParent < 0 && kind != client)';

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
  const traces = operandsOf(spans).join(' && ');
  return hasPipe(traces) ? `${spans} | ${filter}` : `(${traces} && ${filter}) | ${filter}`;
}

/** Whether a query leaves open which of a service's spans are meant. */
export function leavesSpansOpen(query: string): boolean {
  return (
    conditionsOf(splitExclusion(selecting(query)).rest)?.every(
      ({ field, anywhere }) => anywhere || /^(resource\.|span:service$|status$|span:outcome$|duration$)/.test(field),
    ) ?? false
  );
}

const SHORTEST_SECONDS = 60;

/** The part of a range that has a filter's spans, if that is under a quarter. */
export async function filledPart(spans: string, range: Range, signal: AbortSignal): Promise<Range | undefined> {
  const query = `${spans} | count_over_time() with (exemplars=false, sample=true)`;
  return partOf(range, (await fittedSeries(range, (part) => seriesOf(query, part, signal))).range);
}

/** A fitted range, unless it is the one that was asked for. */
export function partOf(asked: Range, fitted: Range): Range | undefined {
  return fitted === asked ? undefined : fitted;
}

/** Asks for series, and again for a part of the range as long as they fill under a quarter of it. */
export async function fittedSeries(
  asked: Range,
  ask: (part: Range) => Promise<MetricsAnswer>,
  shortestSeconds = SHORTEST_SECONDS,
): Promise<{ range: Range; series: Series[] }> {
  const { range, answer } = await fittedAnswer(
    asked,
    ask,
    ({ series = [] }, part) => occupied(series, part),
    shortestSeconds,
  );
  return { range, series: answer.series ?? [] };
}

/** As {@link fittedSeries}, for any answer of which `filled` says what part of its range has data. */
export async function fittedAnswer<T>(
  range: Range,
  ask: (part: Range) => Promise<T>,
  filled: (answer: T, asked: Range) => Range | undefined,
  shortestSeconds: number,
): Promise<{ range: Range; answer: T }> {
  const answer = await ask(range);
  const part = filled(answer, range);
  if (!part || stepOf(range) === 1 || 4 * Math.max(shortestSeconds, part.end - part.start) >= range.end - range.start) {
    return { range, answer };
  }
  const start = Math.max(range.start, Math.min(part.start, part.end - shortestSeconds));
  return fittedAnswer({ start, end: part.end }, ask, filled, shortestSeconds);
}
