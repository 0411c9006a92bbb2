import { interpret, type Interpretation } from '../api/text';
import type { Range } from '../state/range';
import type { View } from '../state/view';
import { withTracesOf } from './combine';
import { splitTyped } from './typed';
import { withWordsFunction } from './words';

/** What a text of the query field stands for. Words after TraceQL narrow it. */
export async function translate(typed: string, range: Range, signal: AbortSignal): Promise<Interpretation> {
  const { traceQl, text } = splitTyped(typed);
  const meant = await interpret(text, range, signal);
  return traceQl && !meant.traceID ? { ...meant, query: withTracesOf(withWordsFunction(traceQl), meant.query) } : meant;
}

/** The time of the traces that a text lists, if a range lacks some of them. */
export function timeOfListed({ traceStart: start, traceEnd: end }: Interpretation, range: Range): View | undefined {
  return start && end && (start < range.start || end > range.end + 1)
    ? { since: undefined, start: String(start), end: String(end) }
    : undefined;
}
