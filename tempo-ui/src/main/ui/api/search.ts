import type { Range } from '../state/range';
import type { Diagnosis } from './cause';
import { askJson } from './client';
import { cannotStream, stream } from './stream';
import type { Attribute } from './values';

export interface FoundSpan {
  spanID: string;
  name?: string;
  startTimeUnixNano: string;
  durationNanos?: string;
  attributes?: Attribute[];
}

/** The diagnosis and `durationNanos` are present with the hint `details=true`. */
export interface FoundTrace extends Diagnosis {
  traceID: string;
  /** When the page asked for it, in unix milliseconds. Spans that were sent later may be missing. */
  askedAt?: number;
  rootServiceName?: string;
  rootTraceName?: string;
  startTimeUnixNano: string;
  durationMs?: number;
  durationNanos?: string;
  /** Several if the query has groups; the attributes hold each group's key and aggregates. */
  spanSets?: { spans?: FoundSpan[]; matched?: number; attributes?: Attribute[] }[];
  serviceStats?: Record<string, { spanCount?: number; errorCount?: number }>;
}

export const NO_ROOT = '<root span not yet received>';

/** What a trace is called. The top span stands for a missing root. */
export function requestOf({
  rootServiceName,
  rootTraceName,
  request,
}: Pick<FoundTrace, 'rootServiceName' | 'rootTraceName' | 'request'>): {
  service: string;
  name: string;
  path?: string;
} {
  const [service = '', name] =
    request?.name || rootServiceName === NO_ROOT
      ? [request?.serviceName, request?.name]
      : [request?.rootService ?? rootServiceName, request?.rootOperation ?? rootTraceName];
  if (request?.operation && !request.operation.includes('/')) {
    return { service, name: request.operation };
  }
  // The path completes a name that is only a method. After a route, it tells the requests apart.
  return /^(HTTP )?[A-Z]*$/i.test(name ?? '')
    ? { service, name: [name, request?.path].filter(Boolean).join(' ') }
    : { service, name: name!, path: name!.endsWith(` ${request?.path}`) ? undefined : request?.path };
}

export interface SearchAnswer {
  traces?: FoundTrace[];
  metrics?: { completedJobs?: number; totalJobs?: number; inspectedSpans?: string };
  /** The token of the next page; missing on the last one. */
  nextPage?: string;
  /** Why traces may be missing. */
  message?: string;
}

export interface SearchRequest {
  query: string;
  range: Range;
  limit: number;
  /** The `nextPage` of an earlier answer. */
  page?: string;
}

let streams = true;

/** Searches, and yields the complete result so far each time it grows. */
export async function* search(request: SearchRequest, signal: AbortSignal): AsyncGenerator<SearchAnswer> {
  const { query, range, limit, page = 'first' } = request;
  const askedAt = Date.now();
  if (streams) {
    const found = new Map<string, FoundTrace>();
    let last: SearchAnswer = {};
    // The final result may leave out earlier traces. It comes in one or more messages with the same progress.
    const final = new Map<string, FoundTrace>();
    try {
      const message = { Query: query, Limit: limit, start: range.start, end: range.end, page };
      for await (const part of stream<SearchAnswer>('Search', message, signal)) {
        if (JSON.stringify(part.metrics) !== JSON.stringify(last.metrics)) {
          final.clear();
        }
        last = stamped(part, askedAt);
        for (const trace of last.traces ?? []) {
          found.set(trace.traceID, trace);
          // A trace that an earlier message had takes its place in the final order.
          final.delete(trace.traceID);
          final.set(trace.traceID, trace);
        }
        yield { traces: [...found.values()], metrics: last.metrics };
      }
      yield { ...last, traces: [...final.values()].slice(-limit) };
      return;
    } catch (failure) {
      if (!cannotStream(failure)) {
        throw failure;
      }
    }
  }
  const answer = await askJson<SearchAnswer>('api/search', { q: query, limit, ...range, page }, signal);
  streams = false; // only if the plain request worked, so the server was not just down
  yield stamped(answer, askedAt);
}

/** Searches without intermediate results. */
export async function tracesOf({ query, range, limit }: SearchRequest, signal: AbortSignal): Promise<FoundTrace[]> {
  const askedAt = Date.now();
  const answer = await askJson<SearchAnswer>('api/search', { q: query, limit, ...range }, signal);
  return stamped(answer, askedAt).traces ?? [];
}

/** The last time that the API takes, in unix seconds. */
export const END_OF_TIME = 2 ** 32 - 1;

function stamped(answer: SearchAnswer, askedAt: number): SearchAnswer {
  answer.traces?.forEach((trace) => (trace.askedAt = askedAt));
  return answer;
}
