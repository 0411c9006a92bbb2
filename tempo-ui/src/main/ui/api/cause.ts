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
}

/** What the server concludes about the errors of a trace. */
export interface Diagnosis {
  /** Present only if the request failed. */
  cause?: ErrorOrigin;
  /** The first few other origins. Without a cause, they were all handled. */
  otherErrors?: ErrorOrigin[];
  otherErrorCount?: number;
  /** The HTTP status of the root. */
  rootStatusCode?: number;
}

export function diagnosisOf(traceId: string, signal: AbortSignal): Promise<Diagnosis> {
  return askJson(`api/v2/traces/${traceId}/cause`, {}, signal);
}

/** For a trace that the server does not have, in OTLP/JSON. */
export async function diagnosisOfSpans(otlp: string, signal: AbortSignal): Promise<Diagnosis> {
  const headers = { 'Content-Type': 'application/json' };
  return (await ask(apiAddress('api/v2/traces/cause'), { method: 'POST', headers, body: otlp, signal })).json();
}
