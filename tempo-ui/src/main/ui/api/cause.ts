import { apiAddress, ask, askJson } from './client';

/** A span in which an error began. */
export interface ErrorOrigin {
  spanID: string;
  serviceName?: string;
  name?: string;
  exceptionType?: string;
  message?: string;
  /** The host of a failed call. */
  peer?: string;
  /** Of a time-out, the operation that still ran. */
  waitingFor?: string;
  /** Whether the trace leaves open if it made the request fail. */
  uncertain?: boolean;
  /** Of a cause: the errors from the top of the trace down to this one, each distinct text once. */
  chain?: ErrorOrigin[];
}

/** What the server concludes about the errors of a trace. */
export interface Diagnosis {
  /** Present only if the trace has errors. */
  outcome?: 'failed' | 'refused' | 'cancelled' | 'handled' | 'undecided' | 'background';
  request?: {
    /** Of the top span, if the root is missing. */
    serviceName?: string;
    name?: string;
    /** Of the root, if they differ from what was sent. */
    rootService?: string;
    rootOperation?: string;
    /** Of the root or the top span, as `namespace/name`; missing without a namespace. */
    fullService?: string;
    /** Of the URL. */
    path?: string;
    /** The route in another service, if the name is only a method. */
    operation?: string;
    /** Of the root, without work that outlasts it. */
    durationNanos?: string;
    /** The weight of a sampled trace. */
    adjustedCount?: number;
    /** Whether the trace is only a call or a connection, which nobody asked for. */
    background?: boolean;
    /** With the hint `jobs=true`: whether the root is an internal span outside a browser, and whether a scheduler made it. */
    internal?: boolean;
    scheduled?: boolean;
  };
  /** Present only if the request failed, was refused or was cancelled. */
  cause?: ErrorOrigin;
  /** The first few other origins. */
  otherErrors?: ErrorOrigin[];
  otherErrorCount?: number;
  /** For a trace that was sent: the spans that failed, with or without the status error. */
  spanSet?: { spans?: { spanID: string }[] };
  /** The HTTP status of the root. */
  rootStatusCode?: number;
}

/** An error that several spans have passed on counts once. */
export function errorCountOf({ cause, otherErrorCount = 0 }: Diagnosis): number {
  return otherErrorCount + (cause ? 1 : 0);
}

export function diagnosisOf(traceId: string, signal: AbortSignal): Promise<Diagnosis> {
  return askJson(`api/v2/traces/${traceId}/cause`, {}, signal);
}

/** For a trace that the server does not have, in OTLP/JSON. */
export async function diagnosisOfSpans(otlp: string, signal: AbortSignal): Promise<Diagnosis> {
  const headers = { 'Content-Type': 'application/json' };
  return (await ask(apiAddress('api/v2/traces/cause'), { method: 'POST', headers, body: otlp, signal })).json();
}
