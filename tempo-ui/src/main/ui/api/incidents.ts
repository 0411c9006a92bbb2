import type { Range } from '../state/range';
import { askJson } from './client';
import type { Impact } from './errors';

/** A period in which one operation differed from the time before. */
export interface Incident {
  /** `failing` if most calls have failed for as long as the server has looked back. */
  kind: 'errors' | 'failing' | 'slower' | 'more_calls' | 'fewer_calls';
  service: string;
  operation: string;
  /** The operation and its figures in one line. */
  text: string;
  startUnixMs: number;
  endUnixMs: number;
  ongoing: boolean;
  /** Those that were hit. */
  requests: number;
  estimated: boolean;
  /** `group` is the id of a group of errors. */
  cause: { group: string; exceptionType: string; message: string } | null;
  shared: Impact['fields'];
  /** A version of the service that appeared at the start. */
  release: { version: string } | null;
  /** The texts of the findings that follow from it. */
  consequences: string[];
  /** The times, in unix seconds, for which `/api/changes` has its figures. */
  compared: { start: number; end: number; baselineStart: number; baselineEnd: number } | null;
}

/** The response of `/api/incidents`. */
export interface Incidents {
  /** The newest first. */
  incidents: Incident[];
  warnings: string[];
}

export function incidentsOf(q: string, range: Range, signal: AbortSignal): Promise<Incidents> {
  return askJson('api/incidents', { q, ...range }, signal);
}
