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

/** The duration bounds as conditions. */
function durationConditions(field: string, { over, upTo }: Selection): Condition[] {
  return [
    ...(over === undefined ? [] : [{ field, operator: '>', value: durationLiteral(over, Math.floor) }]),
    ...(upTo === undefined ? [] : [{ field, operator: '<=', value: durationLiteral(upTo, Math.ceil) }]),
  ];
}

/** The parameters of the page that compares a selection with the rest. */
export function selectionParameters(field: string, selection: Selection): View {
  return {
    against: 'rest',
    sel: queryOf(durationConditions(field, selection)) || '{ }',
    selstart: String(Math.floor(selection.from / 1000)),
    selend: String(Math.ceil(selection.to / 1000)),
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
export function zoomed(query: string, field: string, selection: Selection): string {
  const added = durationConditions(field, selection);
  const stages = stagesOf(query);
  const conditions = conditionsOf(stages.spans);
  if (!conditions || added.length === 0) {
    return added.length > 0 ? narrowed(query, ...added) : query;
  }
  const same = (one: Condition) => added.some(({ operator }) => one.field === field && one.operator[0] === operator[0]);
  return written({ ...stages, spans: queryOf([...conditions.filter((one) => !same(one)), ...added]) });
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
