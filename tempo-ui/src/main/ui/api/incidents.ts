import type { Range } from '../state/range';
import type { Changes } from './changes';
import { askDiagnosis } from './diagnosis';
import type { ErrorGroup, Example } from './errors';
import { sharing } from './settled';

/** One fault, and the harm that it did. */
export interface Incident {
  /** Set by the page of an incident that stands out only in the traces of this query. */
  filter?: string;
  id: string;
  /** `failing` if most calls have failed for as long as the server has looked back. */
  kind: 'errors' | 'failing' | 'slower' | 'more_calls' | 'fewer_calls';
  /** Minor incidents are not sent as alerts by default. */
  severity: 'critical' | 'warning' | 'minor';
  environment: string;
  service: string;
  operation: string;
  /** The cause, the requests that were hit, and one figure, each in words. */
  title: string;
  harm: string;
  figure: string;
  /** These three in one line. */
  text: string;
  startUnixMs: number;
  endUnixMs: number;
  ongoing: boolean;
  /** Whether it has lasted for a day. Its end is then no recovery. */
  becameBaseline: boolean;
  /** Whether it has had too few requests since its end to show a recovery. */
  withoutTraffic: boolean;
  /** How often the fault has occurred in close succession, and when it first did. */
  occurrences: number;
  firstStartUnixMs: number;
  /** The failed or slow requests, and their most frequent root operations. */
  requests: number;
  routes: ErrorGroup['roots'];
  estimated: boolean;
  /** TraceQL for the failed or slow spans. */
  affectedQuery: string;
  /** Only with the parameter `chart`. */
  chart?: IncidentChart;
  /** `groups` are the ids of its groups of errors, the main one first. */
  cause: { groups: string[]; exceptionType: string; message: string } | null;
  /** One of the affected spans. */
  example: Example | null;
  /** The version of the affected spans, if that was new. */
  release: { version: string; previous: string; startUnixMs: number } | null;
  /** Other changes that belong to the same fault. */
  consequences: string[];
  /** The times, in unix seconds, for which `/api/changes` has its figures. */
  compared: { start: number; end: number; baselineStart: number; baselineEnd: number } | null;
}

/** The figure of an incident over time. A step without requests has no value. */
export interface IncidentChart {
  title: string;
  unit: 'share' | 'ms' | 'calls' | 'perMinute';
  startUnixMs: number;
  stepMs: number;
  values: (number | null)[];
}

/** The response of `/api/incidents`. */
export interface Incidents {
  /** The ongoing ones first, and then those that ended last. */
  incidents: Incident[];
  /** The precision of their times. */
  stepMs: number;
  /** The comparison of the first, if it was asked for. */
  changes?: Changes | null;
  warnings: string[];
}

/**
 * @param options `changes` adds the comparison of the first incident. `quick` is for a page that also counts the
 *   requests of the range; it leaves out the attributes of the comparison
 */
export function incidentsOf(
  q: string,
  range: Range,
  signal: AbortSignal,
  options: { changes?: boolean; quick?: boolean } = {},
): Promise<Incidents> {
  const [changes, quick] = [options.changes, options.quick].map((wanted) => (wanted ? 'true' : undefined));
  return askDiagnosis(
    'api/incidents',
    { q, start: range.start, end: range.end, attributes: 'false', changes, quick, ...sharing() },
    signal,
  );
}
