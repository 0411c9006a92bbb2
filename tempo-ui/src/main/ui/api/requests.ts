import type { Range } from '../state/range';
import { askDiagnosis } from './diagnosis';
import { stepOf } from './metrics';
import { sharing } from './settled';

/** The response of `/api/requests`. A request is the root of a trace; if that was never sent, its top span. */
export interface Requests {
  requests: number;
  failedRequests: number;
  /** Whether some requests are top spans. */
  lacksRoots: boolean;
  /** The names of the figures that come in part from a sample. */
  estimated: string[];
  startUnixMs: number;
  stepMs: number;
  /** The requests of a bin took more than 2^((bin - 1) / 2) nanoseconds, and at most 2^(bin / 2). */
  cells: { step: number; bin: number; requests: number; failed: number }[];
  warnings: string[];
}

export function requestsOf(q: string, range: Range, signal: AbortSignal): Promise<Requests> {
  return askDiagnosis('api/requests', { q, ...range, ...sharing(), step: stepOf(range) }, signal);
}
