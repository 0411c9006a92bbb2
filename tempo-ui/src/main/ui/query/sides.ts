import type { Sides } from '../api/changes';
import { SERVICE, VERSION } from '../api/releases';
import { latestOf, type Range } from '../state/range';
import type { View } from '../state/url';
import { conditionsOf, conditionText, FAILED, FAILED_REQUESTS, narrowed, queryOf, wantsTraces } from './conditions';
import { inTracesOf, selecting } from './spanFilters';
import { wordsOf } from './tokens';

/** What the traces are compared with: an earlier time, the rest of the range, or another version. */
const AGAINST = ['before', 'yesterday', 'week', 'rest', 'version'] as const;
export type Against = (typeof AGAINST)[number];

export function isEarlierTime(against: Against): boolean {
  return against !== 'rest' && against !== 'version';
}

/** The same time of day, also across a change of daylight saving time. */
function daysBefore({ start, end }: Range, days: number): Range {
  const date = new Date(1000 * start);
  const earlier = date.setDate(date.getDate() - days) / 1000;
  return { start: earlier, end: Math.min(start, earlier + end - start) };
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

/** The two sides that a view names; undefined if it compares versions and has none yet. */
export function sidesOf(view: View, range: Range): Sides | undefined {
  const query = selecting(view.q ?? '');
  const part = selectedRange(view);
  switch (againstOf(view)) {
    case 'before': {
      const baseline = selectedRange({ selstart: view.basestart, selend: view.baseend });
      if (part && baseline) {
        return { current: { query, range: part }, baseline: { query, range: baseline }, areRuns: view.runs === 'true' };
      }
      const now = part && part.start > range.start ? part : latestOf(range);
      return { current: { query, range: now }, baseline: { query, range: { start: range.start, end: now.start } } };
    }
    case 'yesterday':
    case 'week': {
      const now = part ?? range;
      return {
        current: { query, range: now },
        baseline: { query, range: daysBefore(now, view.against === 'week' ? 7 : 1) },
      };
    }
    case 'rest': {
      const filter = selectionFilter(view);
      const conditions = conditionsOf(filter);
      const selected = !conditions
        ? `${query} | ${filter}`
        : conditions.length > 0
          ? narrowed(query, ...conditions)
          : query;
      // If nothing is selected within the query, the others are outside of it.
      const others = selected === query && !part && !asksForErrors(query) ? '{ }' : withoutErrors(query);
      return { current: { query: selected, range: part ?? range }, baseline: { query: others, range } };
    }
    case 'version': {
      const { service, version, previous } = view;
      const side = (name: string) => ({
        query: inTracesOf(query, `${SERVICE} = ${JSON.stringify(service)} && ${VERSION} = ${JSON.stringify(name)}`),
        range,
      });
      return service && version && previous ? { current: side(version), baseline: side(previous) } : undefined;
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
