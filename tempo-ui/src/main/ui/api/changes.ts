import type { Range } from '../state/range';
import { askDiagnosis } from './diagnosis';
import type { Example, Impact, Sample } from './errors';
import { sharing } from './settled';

/** The whole traces that a query finds in a range. */
export interface Side {
  query: string;
  range: Range;
}

/** What to compare. A trace that is on both sides counts only for the current one. */
export interface Sides {
  current: Side;
  baseline: Side;
  /** Whether they are two runs of an application, between which a few requests show a change. */
  areRuns?: boolean;
}

export interface Finding {
  /** The service that is most likely at fault. */
  service: string;
  operation: string;
  kind: 'slower' | 'errors' | 'more_calls' | 'fewer_calls' | 'faster' | 'fewer_errors';
  text: string;
  /** Of the example of a finding about errors. */
  message: string;
  /** Ids in the tree. */
  nodes: number[];
  /** Selects its spans. */
  query: string;
  example: Example | null;
  baselineExample: Example | null;
  /** What its slow or failed calls have in common, against the other calls of the operation. */
  shared: Impact['fields'];
  /** Whether it was the same before the selected time. */
  usual: boolean;
}

/** Means per request. */
export interface CallFigures {
  requests: number;
  calls: number;
  selfMs: number;
  errorShare: number;
}

/** A call in the merged tree of both sides. */
export interface CallNode {
  id: number;
  parent: number | null;
  depth: number;
  service: string;
  operation: string;
  /** The host that is called, if it sends no spans. */
  peer: string;
  /** Null if the side has no such call. */
  current: CallFigures | null;
  baseline: CallFigures | null;
  /** The change of the self time. */
  deltaMs: number;
}

export interface SideFigures {
  sample: Sample;

  failedShare: number;
  medianMs: number;
  p95Ms: number;
  /** Whether it has no traces, or is a run without the requests that the other has. */
  empty?: boolean;
}

/** How many spans have a field, and its most frequent values. Lists and the like have no literal. */
export interface FieldValues {
  key: string;
  spans: number;
  values: { value: string; literal: string | null; spans: number }[];
}

/** The fields of an operation's spans in a sample of each side. */
export interface OperationValues {
  service: string;
  operation: string;
  /** Selects its spans. */
  query: string;
  current: FieldValues[];
  baseline: FieldValues[];
}

/** An error that only one of two runs has. */
export interface ChangedError extends Pick<Finding, 'service' | 'operation' | 'message' | 'query' | 'example'> {
  kind: 'new' | 'gone';
  /** Its counts in both runs. */
  text: string;
  /** Whether a finding says the same. */
  inFindings: boolean;
}

/** The last two runs of an application. Times are in unix seconds. */
export interface Runs extends Range {
  service: string;
  baselineStart: number;
  baselineEnd: number;
  /** The runs between the two that had only jobs. */
  skippedRuns: number;
}

/** The response of `/api/changes`. */
export interface Changes {
  /** The most important first. */
  findings: Finding[];
  omittedFindings: number;
  errors?: ChangedError[];
  /** Of the leading operations. */
  values: OperationValues[];
  /** Set while `values`, and `shared` of the findings, are empty only because no attributes were read. */
  attributePlan?: string | null;
  current: SideFigures;
  baseline: SideFigures;
  /** Depth first. */
  tree: CallNode[];
  omittedNodes: number;
  warnings: string[];
}

/** The response of `/api/changes/attributes`. */
export interface ChangedAttributes extends Pick<Changes, 'values' | 'warnings'> {
  /** Of the first findings, in their order. */
  shared: Finding['shared'][];
}

/** The runs that the server selects in a range, or why there are none. */
export interface LastRuns {
  runs: Runs | null;
  reason: string;
}

export function lastRunsOf(q: string, range: Range, signal: AbortSignal): Promise<LastRuns> {
  return askDiagnosis('api/changes/runs', { q, ...range }, signal);
}

/** Compares two sides, without their attributes. */
export function changesOf(sides: Sides, signal: AbortSignal): Promise<Changes> {
  const runs = sides.areRuns ? 'true' : undefined;
  return askDiagnosis('api/changes', { ...parametersOf(sides), runs, attributes: 'false', quick: 'true' }, signal);
}

/** Reads the attributes for a comparison of two sides. */
export function changedAttributesOf(sides: Sides, plan: string, signal: AbortSignal): Promise<ChangedAttributes> {
  return askDiagnosis('api/changes/attributes', { ...parametersOf(sides), plan }, signal);
}

function parametersOf({ current, baseline }: Sides) {
  return {
    q: current.query,
    ...current.range,
    ...sharing(),
    baselineQ: baseline.query,
    baselineStart: baseline.range.start,
    baselineEnd: baseline.range.end,
  };
}
