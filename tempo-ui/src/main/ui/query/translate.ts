import { interpret, type Interpretation } from '../api/text';
import type { Range } from '../state/range';
import { splitTyped, withTracesOf } from './typed';
import { withWordsFunction } from './words';

/** What a text of the query field stands for. Words after TraceQL narrow it. */
export async function translate(typed: string, range: Range, signal: AbortSignal): Promise<Interpretation> {
  const { traceQl, text } = splitTyped(typed);
  const meant = await interpret(text, range, signal);
  return traceQl && !meant.traceID ? { ...meant, query: withTracesOf(withWordsFunction(traceQl), meant.query) } : meant;
}
