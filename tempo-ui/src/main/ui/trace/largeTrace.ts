import { countOf, valuesOf } from '../api/metrics';
import { fieldNames } from '../api/tags';
import { literalOf, textOf } from '../api/values';
import type { Range } from '../state/range';
import type { Trace } from './model';
import type { Group } from './statistics';

/** The range of span start times in a trace, in seconds. */
function secondsOf({ start, duration }: Trace): Range {
  const first = Number(start / 1_000_000_000n);
  // Metrics queries leave out a span that starts exactly at the start of their range.
  return { start: first - 1, end: first + Math.ceil(duration / 1e9) + 1 };
}

/** How many spans of a trace queries find. They miss those that only a pin keeps. */
export function searchableSpans(id: string, trace: Trace): Promise<number> {
  return countOf(`{ trace:id = "${id}" }`, secondsOf(trace));
}

/** Names of the attributes of a trace that is too large to be read whole, as `span.NAME` and `resource.NAME`. */
export async function attributesOfLarge(id: string, trace: Trace): Promise<string[]> {
  return (await fieldNames(`{ trace:id = "${id}" }`, secondsOf(trace))).filter((name) =>
    /^(span|resource)\./.test(name),
  );
}

/**
 * Groups the spans of such a trace by an attribute, longest total time first. The server aggregates, so self time is
 * unknown.
 */
export async function groupsOfLarge(id: string, trace: Trace, by: string, signal: AbortSignal): Promise<Group[]> {
  const ask = (condition: string, value: string) =>
    valuesOf(`{ trace:id = "${id}"${condition} } | ${value} by (${by})`, secondsOf(trace), signal);
  const [spans, errors, seconds] = await Promise.all([
    ask('', 'count_over_time()'),
    ask(' && status = error', 'count_over_time()'),
    ask('', 'sum_over_time(duration)'),
  ]);
  const groups = new Map<string, Group>();
  for (const { labels, value } of spans) {
    const label = labels?.[0]?.value;
    const none = textOf(label) === 'nil';
    const literal = none ? 'nil' : literalOf(label);
    groups.set(textOf(label), {
      name: none ? '(none)' : textOf(label),
      filter: literal && `{ ${by} = ${literal} }`,
      spans: Number(value),
      errors: 0,
      total: 0,
      self: undefined,
      path: undefined,
    });
  }
  errors.forEach(({ labels, value }) => (groups.get(textOf(labels?.[0]?.value))!.errors = Number(value)));
  seconds.forEach(({ labels, value }) => (groups.get(textOf(labels?.[0]?.value))!.total = 1e9 * Number(value)));
  return [...groups.values()];
}
