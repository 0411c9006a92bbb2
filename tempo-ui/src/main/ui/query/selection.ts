import type { View } from '../state/url';
import { conditionsOf, narrowed, queryOf, type Condition } from './conditions';
import { stagesOf, written } from './stages';

/** Spans or traces in a range of start times and a range of durations. */
export interface Selection {
  /** Unix milliseconds. */
  from: number;
  to: number;
  /** Nanoseconds; left out where there is no limit. */
  over?: number;
  upTo?: number;
}

/** What a chart has on its vertical axis. */
export interface Axis {
  field: 'duration' | 'trace:duration';
  /** Selects the one span of a trace whose duration it is; absent if any matching span counts. */
  span?: Condition;
}

/** The duration bounds as conditions. */
function durationConditions({ field, span }: Axis, { over, upTo }: Selection): Condition[] {
  const bounds = [
    ...(over === undefined ? [] : [{ field, operator: '>', value: durationLiteral(over, Math.floor) }]),
    ...(upTo === undefined ? [] : [{ field, operator: '<=', value: durationLiteral(upTo, Math.ceil) }]),
  ];
  return span && bounds.length > 0 ? [span, ...bounds] : bounds;
}

/** The parameters of the page that compares a selection with the rest. */
export function selectionParameters(axis: Axis, selection: Selection): View {
  const start = Math.floor(selection.from / 1000);
  // Requests are counted up to and including the last second of a range.
  const end = Math.max(start + 1, Math.ceil(selection.to / 1000) - (axis.span ? 1 : 0));
  return {
    against: 'rest',
    sel: queryOf(durationConditions(axis, selection)) || '{ }',
    selstart: String(start),
    selend: String(end),
  };
}

/** The duration bounds in a filter, as {@link durationConditions} writes them. */
export function boundsIn(filter: string, field: string): Pick<Selection, 'over' | 'upTo'> {
  const bound = (sign: string) => {
    const literal = conditionsOf(filter)?.find((one) => one.field === field && one.operator[0] === sign)?.value ?? '';
    const [, number, unit] = /^([\d.]+)(\D+)$/.exec(literal) ?? [];
    const size = UNITS.find(([name]) => name === unit)?.[1];
    return size && Number(number) * size;
  };
  return { over: bound('>'), upTo: bound('<') };
}

/** Narrows a query to a selection. Wider bounds on the same field are removed. */
export function zoomed(query: string, axis: Axis, selection: Selection): string {
  const added = durationConditions(axis, selection);
  const stages = stagesOf(query);
  const conditions = conditionsOf(stages.spans);
  if (!conditions || added.length === 0) {
    return added.length > 0 ? narrowed(query, ...added) : query;
  }
  const same = (one: Condition) =>
    added.some(({ field, operator, value }) =>
      field ? one.field === field && one.operator[0] === operator[0] : one.value === value,
    );
  return written({ ...stages, spans: queryOf([...conditions.filter((one) => !same(one)), ...added]) });
}

/** Selects the spans that took at least a quantile, which the server has to within 1% of a real duration. */
export function atLeast(seconds: number): Condition {
  return { field: 'duration', operator: '>=', value: durationLiteral(0.985e9 * seconds, Math.floor) };
}

const UNITS: [string, number][] = [
  ['s', 1e9],
  ['ms', 1e6],
  ['us', 1e3],
  ['ns', 1],
];

/**
 * Nanoseconds in TraceQL syntax, with three digits.
 *
 * @param round outwards, so that the query finds all spans that the selection counted
 */
export function durationLiteral(nanos: number, round: (value: number) => number): string {
  const [unit, size] = UNITS.find(([, nanosOfUnit]) => nanos >= nanosOfUnit) ?? UNITS.at(-1)!;
  const last = 10 ** Math.max(0, Math.floor(Math.log10(Math.max(1, nanos))) - 2);
  return `${(round(nanos / last) * last) / size}${unit}`;
}
