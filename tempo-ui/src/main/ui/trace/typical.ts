import { ApiError, askJson } from '../api/client';
import type { SearchAnswer } from '../api/search';
import { nameOf, serviceOf, type Trace } from './model';

const SAMPLE = 200;
/** Seconds to look before and after a trace. */
const AROUND = 3600;

/** The id of the trace closest to the median among those with the same root operation at about the same time. */
export async function typicalFor(id: string, trace: Trace, signal: AbortSignal): Promise<string> {
  const query = `{ trace:rootService = ${JSON.stringify(serviceOf(trace, 0))} && trace:rootName = ${JSON.stringify(nameOf(trace, 0))} }`;
  const at = Number(trace.start / 1_000_000_000n);
  const answer = await askJson<SearchAnswer>(
    'api/search',
    { q: query, limit: SAMPLE, start: at - AROUND, end: at + AROUND },
    signal,
  );
  const others = (answer.traces ?? []).filter(({ traceID }) => traceID.padStart(32, '0') !== id.padStart(32, '0'));
  others.sort((a, b) => (a.durationMs ?? 0) - (b.durationMs ?? 0));
  const median = others[others.length >> 1];
  if (!median) {
    throw new ApiError(0, 'There is no other trace of this kind within an hour: enter the id of one to compare with.');
  }
  return median.traceID;
}
