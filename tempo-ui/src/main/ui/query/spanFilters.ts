import { occupied, seriesOf, SMALLEST_SCAN, stepOf, withHint } from '../api/metrics';
import type { Range } from '../state/range';
import { conditionsOf, narrowed, splitExclusion, type Condition } from './conditions';
import { stagesOf } from './stages';

/** One span of each request to a service. */
export const REQUESTS = 'span:requestOutcome != ""';
export const REQUEST_FAILED: Condition = { field: 'span:requestOutcome', operator: '=', value: '"failed"' };

/** The condition for the failed ones among some spans. A request also fails with a second server span below its own. */
export function failedAmong(spans: string): Condition {
  return spans.includes(REQUESTS) ? REQUEST_FAILED : { ...REQUEST_FAILED, field: 'span:outcome' };
}

/** The span filter of a query: the part before its metrics stage or hints. */
export function selecting(query: string): string {
  return stagesOf(query).spans || '{ }';
}

/** The spans of a query that also match an expression. */
export function alsoWith(query: string, expression: string): string {
  return narrowed(selecting(query), { field: '', operator: '', value: `(${expression})` });
}

/** Whether a query leaves open which of a service's spans are meant. */
export function leavesSpansOpen(query: string): boolean {
  return (
    conditionsOf(splitExclusion(selecting(query)).rest)?.every(
      ({ field, anywhere }) =>
        anywhere || /^(resource\.|trace\.|span:service$|status$|span:outcome$|duration$)/.test(field),
    ) ?? false
  );
}

const SHORTEST_SECONDS = 60;
/** A step of the probe for where spans are has so many steps of a chart. */
const PROBED_STEPS = 10;

/** The part of a range that has a filter's spans, if that is under a quarter. */
export async function filledPart(spans: string, range: Range, signal: AbortSignal): Promise<Range | undefined> {
  const query = `${spans} | count_over_time() with (exemplars=false, sample=true)`;
  // Spans that a small sample finds far apart rule out such a part, without a scan of the whole range.
  const step = PROBED_STEPS * stepOf(range);
  const probe = await seriesOf(withHint(query, SMALLEST_SCAN), range, signal, step);
  const found = occupied(probe.series ?? [], range, step);
  if (found && 4 * (found.end - found.start - 2 * step) >= range.end - range.start) {
    return undefined;
  }
  const ask = (part: Range) => seriesOf(query, part, signal);
  return partOf(range, (await fittedAnswer(range, ask, ({ series = [] }, part) => occupied(series, part))).range);
}

/** A fitted range, unless it is the one that was asked for. */
export function partOf(asked: Range, fitted: Range): Range | undefined {
  return fitted === asked ? undefined : fitted;
}

/**
 * Asks for a range, and again for a part of it as long as the data fills under a quarter of it.
 *
 * @param filled says what part of its range an answer has data for
 */
export async function fittedAnswer<T>(
  range: Range,
  ask: (part: Range) => Promise<T>,
  filled: (answer: T, asked: Range) => Range | undefined,
  shortestSeconds = SHORTEST_SECONDS,
): Promise<{ range: Range; answer: T }> {
  const answer = await ask(range);
  const part = filled(answer, range);
  if (!part || stepOf(range) === 1 || 4 * Math.max(shortestSeconds, part.end - part.start) >= range.end - range.start) {
    return { range, answer };
  }
  const start = Math.max(range.start, Math.min(part.start, part.end - shortestSeconds));
  return fittedAnswer({ start, end: part.end }, ask, filled, shortestSeconds);
}
