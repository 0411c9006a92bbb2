import type { Cause } from '../api/search';
import { textAt } from '../api/values';
import { idOf, type Trace } from './model';
import type { Details } from './otlp';

/** The fields from which {@link failureOf} takes its text. */
export const FAILURE_FIELDS = [
  'event.exception.type',
  'event.exception.message',
  'statusMessage',
  'span.error.type',
  'span.http.response.status_code',
  'span.http.status_code',
];

/**
 * The position of the deepest failed span; ties go to the earliest, then to the lowest id. -1 without errors. The
 * server has the same rule and the same text in `Cause.java`.
 */
export function causeIn(trace: Trace, errors: Int32Array): number {
  const { depth, from } = trace;
  const before = (a: number, b: number) =>
    (depth[b]! - depth[a]! || from[a]! - from[b]! || (idOf(trace, a) < idOf(trace, b) ? -1 : 1)) < 0;
  return errors.reduce((best, place) => (best < 0 || before(place, best) ? place : best), -1);
}

/** The failure description of a failed span. The keys are those of {@link FAILURE_FIELDS} without their scopes. */
export function failureOf(valueOf: (key: string) => string | undefined): Pick<Cause, 'exceptionType' | 'message'> {
  const first = (...keys: string[]) => keys.map(valueOf).find((value) => value?.trim());
  const [exceptionType, message] = [first('exception.type'), first('exception.message', 'statusMessage')];
  if (exceptionType || message) {
    return { exceptionType, message };
  }
  const code = first('http.response.status_code', 'http.status_code') ?? '';
  return { message: /^[45]\d\d$/.test(code) ? `HTTP ${code}` : first('error.type') };
}

export function failureIn({ message, attributes, events }: Details): ReturnType<typeof failureOf> {
  const ofEvents = events.flatMap((event) => event.attributes);
  return failureOf((key) =>
    key === 'statusMessage' ? message : textAt(key.startsWith('exception.') ? ofEvents : attributes, key),
  );
}
