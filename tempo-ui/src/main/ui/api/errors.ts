import type { Range } from '../state/range';
import { askDiagnosis } from './diagnosis';
import { stepOf } from './metrics';
import { sharing } from './settled';

/** How many of the matching traces the server has read. The total is an estimate if it took a sample. */
export interface Sample {
  traces: number;
  total: number;
  sampled: boolean;
}

export interface Example {
  traceID: string;
  spanID: string;
}

/** Errors of one kind that began in one operation. */
export interface ErrorGroup {
  id: string;
  service: string;
  operation: string;
  /** The host of a failed call, or empty. */
  peer: string;
  exceptionType: string;
  /** With numbers and ids masked if they vary. */
  message: string;
  /** The most frequent ones, as they are. */
  messages: { text: string; count: number }[];
  /** Of a time-out, the operation that it mostly waited for; or empty. */
  waitingFor: string;
  /** Requests with this error; and these by what it did to them. */
  requests: number;
  failed: number;
  refused: number;
  handled: number;
  undecided: number;
  cancelled: number;
  /** Traces with it that are no requests. */
  background: number;
  /** Whether it has only those, or stands for the refusals without a route. */
  noise: boolean;
  /** Whether its numbers of requests come from a sample. */
  estimated: boolean;
  /** If these are fewer than its requests, its messages and roots are estimates. */
  examinedTraces: number;
  /** Against the time before. */
  trend: 'new' | 'growing' | 'peaked' | '';
  /** Requests in each step. */
  counts: number[];
  firstUnixMs: number;
  lastUnixMs: number;
  /** Selects its spans. */
  query: string;
  roots: { service: string; operation: string; requests: number }[];
  omittedRoots: number;
  examples: (Example & { startUnixMs: number; message: string })[];
}

/** The response of `/api/errors`. */
export interface ErrorGroups {
  failedRequests: number;
  refusedRequests: number;
  handledRequests: number;
  undecidedRequests: number;
  cancelledRequests: number;
  /** Lone calls and connections with errors. */
  backgroundTraces: number;
  /** Those that are in no group because the span in which their error began has not arrived. */
  incompleteRequests: number;
  /** Whether some of these figures come from a sample. */
  estimated: boolean;
  omittedGroups: number;
  warnings: string[];
  /** New and growing ones first, then those that fail requests; noise last. */
  groups: ErrorGroup[];
}

/** The response of `/api/errors/{id}`: who is affected by the errors of a group, or of several. */
export interface Impact {
  group: ErrorGroup;
  /** The sample of the requests without the error. */
  others: Sample;
  /** The groups that `group` adds up, if there are several. */
  parts: ErrorGroup[];
  /** Those with different frames in a sample, the most frequent first. */
  stackTraces: (Example & { text: string; traces: number })[];
  text: string;
  warnings: string[];
  fields: {
    /** In TraceQL syntax. */
    key: string;
    service: string;
    role: 'tenant' | 'user' | 'version' | 'pod' | 'other';
    distinct: number;
    /** Whether a value is more frequent than among the other requests, beyond chance. */
    distinctive: boolean;
    values: { value: string; literal: string; requests: number; share: number; othersShare: number | null }[];
  }[];
}

export function errorGroupsOf(query: string, range: Range, signal: AbortSignal): Promise<ErrorGroups> {
  return askDiagnosis('api/errors', { q: query, ...range, ...sharing(), step: stepOf(range) }, signal);
}

export function impactOf(id: string, query: string, range: Range, signal: AbortSignal): Promise<Impact> {
  return askDiagnosis(`api/errors/${encodeURIComponent(id)}`, { q: query, ...range, ...sharing() }, signal);
}
