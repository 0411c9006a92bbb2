import type { Sides } from '../api/changes';
import { inEnvironment, SERVICE, VERSION } from '../api/releases';
import { latestOf, type Range } from '../state/range';
import type { View } from '../state/url';
import { inTracesOf, keptBy } from './combine';
import { conditionsOf, conditionText, FAILED, FAILED_REQUESTS, queryOf, wantsTraces } from './conditions';
import { selecting } from './spanFilters';
import { wordsOf } from './tokens';

/** What the traces are compared with: an earlier time or run, the rest of the range, or another version. */
const AGAINST = ['before', 'run', 'yesterday', 'week', 'rest', 'version'] as const;
export type Against = (typeof AGAINST)[number];

export function isEarlierTime(against: Against): boolean {
  return against !== 'rest' && against !== 'version';
}

/** The same time of day, also across a change of daylight saving time. */
function daysBefore(seconds: number, days: number): number {
  const date = new Date(1000 * seconds);
  return date.setDate(date.getDate() - days) / 1000;
}

/** The current side of a range without a selection. The two sides must not overlap. */
export function latestFor(against: Against, range: Range): Range {
  return against === 'yesterday' || against === 'week'
    ? { start: Math.max(range.start, daysBefore(range.end, against === 'week' ? 7 : 1)), end: range.end }
    : latestOf(range);
}
export function againstOf({ against, q = '', tab }: View): Against {
  return AGAINST.find((one) => one === against) ?? (tab === 'explain' || asksForErrors(q) ? 'rest' : 'before');
}

/** The part of a view's range that is selected: `selstart` to `selend`. */
export function selectedRange({ selstart, selend }: View): Range | undefined {
  const [start, end] = [Math.floor(Number(selstart)), Math.ceil(Number(selend))];
  return start > 0 && end > start ? { start, end } : undefined;
}

/** The filter that selects among the spans of the query; by default, those that failed. */
export function selectionFilter({ q = '', sel }: View): string {
  return sel || (asksForErrors(q) ? '{ }' : wantsTraces(selecting(q)) ? FAILED_REQUESTS : queryOf([FAILED]));
}

/** The two sides that a view names; undefined if it compares versions or runs and has none. */
export function sidesOf(view: View, range: Range): Sides | undefined {
  const query = selecting(view.q ?? '');
  const part = selectedRange(view);
  const against = againstOf(view);
  const baseline = selectedRange({ selstart: view.basestart, selend: view.baseend });
  const given = part && baseline && { current: { query, range: part }, baseline: { query, range: baseline } };
  switch (against) {
    case 'run':
      return given && { ...given, areRuns: true };
    case 'before': {
      if (given) {
        return given;
      }
      const now = part && part.start > range.start ? part : latestOf(range);
      return { current: { query, range: now }, baseline: { query, range: { start: range.start, end: now.start } } };
    }
    case 'yesterday':
    case 'week': {
      const now = latestFor(against, part ?? range);
      const start = daysBefore(now.start, against === 'week' ? 7 : 1);
      return {
        current: { query, range: now },
        baseline: { query, range: { start, end: Math.min(now.start, start + now.end - now.start) } },
      };
    }
    case 'rest': {
      const selected = keptBy(query, selectionFilter(view));
      // If nothing is selected within the query, the others are outside of it.
      const others = selected === query && !part && !asksForErrors(query) ? '{ }' : withoutErrors(query);
      return { current: { query: selected, range: part ?? range }, baseline: { query: others, range } };
    }
    case 'version': {
      const { service, environment, version, previous } = view;
      const place = environment === undefined ? '' : ` && (${inEnvironment(environment)})`;
      const side = (name?: string) => ({
        query: inTracesOf(
          query,
          `${SERVICE} = ${JSON.stringify(service)} && ${VERSION} = ${name ? JSON.stringify(name) : 'nil'}${place}`,
        ),
        range,
      });
      return service && (version || previous) ? { current: side(version), baseline: side(previous) } : undefined;
    }
  }
}

export function asksForErrors(query: string): boolean {
  const tokens = wordsOf(query).map(({ text }) => text);
  return tokens.some(
    (text, i) =>
      /^event\.exception\.|^(span:)?statusMessage$/.test(text) ||
      (text === 'error' && tokens[i - 1] === '=') ||
      (text.endsWith(':outcome') && tokens[i + 1] === (tokens[i + 2] === '"ok"' ? '!=' : '=')),
  );
}

/** Errors are compared with requests that have none, so the conditions that ask for them go. */
function withoutErrors(query: string): string {
  const others = (conditionsOf(query) ?? []).filter(
    (one) => !asksForErrors(conditionText(one)) && !/status_code$|\.error\b/.test(one.field),
  );
  return asksForErrors(query) ? queryOf(others) || '{ }' : query;
}
