import type { Range } from '../state/range';
import { askJson } from './client';

/** What a typed text stands for. */
export interface Interpretation {
  query: string;
  notes: string[];
  /** A valid query that was probably meant by a text in TraceQL. */
  correction?: string;
  /** Set if the text names a trace. */
  traceID?: string;
  /** The range in which the stored traces that it names start, in unix seconds. */
  traceStart?: number;
  traceEnd?: number;
}

export interface Suggestions {
  notes: string[];
  suggestions: {
    kind: 'known_attribute' | 'similar_value' | 'same_trace' | 'without';
    query: string;
    /** The condition or word that a query of the kind "without" lacks. */
    leftOut: string;
  }[];
}

/** The server turns words, `key=value` and pasted log lines into a query or a trace id. */
export function interpret(text: string, range: Range, signal?: AbortSignal): Promise<Interpretation> {
  return askJson('api/query/interpret', { text, ...range }, signal);
}

/** Similar queries that find something, for one that does not. */
export function suggest(query: string, range: Range, signal?: AbortSignal): Promise<Suggestions> {
  return askJson('api/query/suggest', { q: query, ...range }, signal);
}
