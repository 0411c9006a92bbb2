import { textAt } from '../api/values';
import { ERROR } from './model';
import type { Details, SpanEvent } from './otlp';
import type { Outline } from './outline';

/** The name of the child span in which the server stores an exception from a log record. */
export const LOGGED_EXCEPTION = 'tempo.logged_exception';

/** The parameters for a trace with these child spans, as its outline has them. */
export const AS_STORED = { log_records: 'spans' };

export const INTERNAL = 1;
const OK = 1;
const MOST_LEVELS = 200;

/**
 * Takes the spans of logged exceptions out of an outline. One whose span has not been received stays.
 *
 * @returns the outline, and the ids of the exceptions by the id of the span that shows them
 */
export function withoutLogged(outline: Outline): { outline: Outline; logged: Map<string, string[]> } {
  const { spans, texts } = outline;
  const received = spans.start.length;
  const name = texts.indexOf(LOGGED_EXCEPTION);
  const logged = new Map<string, string[]>();
  if (name < 0) {
    return { outline, logged };
  }
  const idAt = (i: number) => Array.from(spans.ids.subarray(2 * i, 2 * i + 2), hex).join('');
  const hasParent = (i: number) => spans.parent[i]! >= 0 && spans.parent[i]! < received;
  // As on the server, an exception explains the nearest failed span above the inner spans that report nothing.
  const ownerOf = (exception: number) => {
    let span = spans.parent[exception]!;
    for (
      let up = 0;
      up < MOST_LEVELS && !spans.status[span] && spans.kind[span] === INTERNAL && hasParent(span);
      up++
    ) {
      span = spans.parent[span]!;
    }
    return spans.status[span] === ERROR ? span : spans.parent[exception]!;
  };
  const parents = new Set(Array.from(spans.parent));
  const events = Array.from(spans.events);
  const kept: number[] = [];
  const positions = new Int32Array(spans.ids.length / 2);
  for (let i = 0; i < positions.length; i++) {
    if (i < received && spans.name[i] === name && spans.status[i] === OK && hasParent(i) && !parents.has(i)) {
      const owner = ownerOf(i);
      const others = logged.get(idAt(owner)) ?? [];
      logged.set(idAt(owner), others);
      others.push(idAt(i));
      // Whether it repeats another event shows only in the details.
      events[owner] = Math.max(1, events[owner]!);
    } else {
      positions[i] = kept.push(i) - 1;
    }
  }
  const keptSpans = kept.filter((i) => i < received);
  const of = (column: ArrayLike<number>) => keptSpans.map((i) => column[i]!);
  return {
    logged,
    outline: {
      ...outline,
      spans: {
        ...spans,
        ids: Uint32Array.from(kept.flatMap((i) => [spans.ids[2 * i]!, spans.ids[2 * i + 1]!])),
        parent: of(spans.parent).map((parent) => (parent < 0 ? -1 : positions[parent]!)),
        start: of(spans.start),
        duration: of(spans.duration),
        service: of(spans.service),
        name: of(spans.name),
        kind: of(spans.kind),
        status: of(spans.status),
        events: of(events),
      },
    },
  };
}

function hex(half: number): string {
  return half.toString(16).padStart(8, '0');
}

/**
 * The events of a span and its logged exceptions, each exception once.
 *
 * @param start of the span, in unix nanoseconds
 */
export function eventsWith(own: SpanEvent[], logged: Details[], start: bigint): SpanEvent[] {
  const keyOf = ({ attributes }: SpanEvent) =>
    JSON.stringify([textAt(attributes, 'exception.type'), textAt(attributes, 'exception.message')]);
  const known = new Set(own.map(keyOf));
  const events = [...own];
  for (const exception of logged) {
    for (const event of exception.events) {
      if (!known.has(keyOf(event))) {
        known.add(keyOf(event));
        events.push({ ...event, after: Number(exception.start - start) });
      }
    }
  }
  return events;
}

/**
 * Whether an exception is the one that the example of a group reports. The example's message may be cut, and a group
 * that has a message omits a type that is only a number.
 */
export function isExceptionOf(example: { type?: string; message?: string }, type = '', message = ''): boolean {
  const hasType = example.type ? type === example.type : Boolean(example.message) && /^\d*$/.test(type);
  return hasType && message.startsWith(example.message?.replace(/…$/, '') ?? '');
}
