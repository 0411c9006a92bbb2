// The one place that combines queries. It takes span filters of any form, and keeps them valid: a pipeline in
// parentheses can be an operand, and any pipeline can follow another.

import {
  conditionsOf,
  filterOf,
  narrowed,
  queryOf,
  splitExclusion,
  withWordsAnywhere,
  type Condition,
} from './conditions';
import { stagesOf, written } from './stages';
import { wordsOf, type Token } from './tokens';

const ALL = /^(\{\s*\})?$/;

/** The tokens of a text that are not within parentheses, with the outermost parentheses. */
function outermost(text: string): Token[] {
  let depth = 0;
  return wordsOf(text).filter(({ text }) => (text === '(' ? depth++ : text === ')' ? --depth : depth) === 0);
}

/** The stages of a span filter. */
function split(spans: string): string[] {
  const pipes = outermost(spans).filter(({ text }) => text === '|');
  return [...pipes, undefined].map((pipe, i) => spans.slice(pipes[i - 1]?.to, pipe?.from).trim());
}

/** Applies each span filter to the spans that the one before it keeps; empty if all keep every span. */
function piped(...filters: (string | undefined)[]): string {
  return filters.filter((spans = '') => !ALL.test(spans)).join(' | ');
}

/** Whether a stage keeps all spans of the traces that it finds. */
function keepsWholeTraces(stage: string): boolean {
  const isGroup = stage.startsWith('(') && outermost(stage).length === 2;
  return ALL.test(stage) || (isGroup && stage.endsWith('&& { })') && split(stage.slice(1, -1)).length === 1);
}

/**
 * All spans of the traces that a query finds; empty for all traces.
 *
 * @param filter leaves out the traces without such a span, and may leave out other spans
 */
export function wholeTraces(query: string, filter = '{ }'): string {
  const { stage, rest } = splitExclusion(stagesOf(query).spans);
  const stages = split(rest);
  const first = stages.findIndex((one) => !keepsWholeTraces(one));
  const others = first < 0 ? '' : piped(...stages.slice(first));
  if (!others || others === filter) {
    return piped(stage, ...stages.slice(0, first < 0 ? undefined : first));
  }
  const isOneFilter = others.startsWith('{') && conditionsOf(others) !== undefined;
  return piped(stage, ...stages.slice(0, first), `(${isOneFilter ? others : `(${others})`} && ${filter})`);
}

/** The spans that match an expression, anywhere in the traces that a query finds. */
export function inTracesOf(query: string, expression: string): string {
  const filter = `{ ${expression} }`;
  return piped(wholeTraces(query, filter), filter);
}

/** Narrows a query to the traces in which any span meets a condition. It finds no spans that it did not find before. */
export function inTracesWith(query: string, condition: Condition): string {
  return within(query, queryOf([condition]));
}

function within(query: string, other: string): string {
  const stages = stagesOf(query);
  const { stage, rest } = splitExclusion(stages.spans);
  return written({ ...stages, spans: piped(stage, wholeTraces(other), rest) });
}

/** Narrows a query by the translation of a text that was typed after it. Two lists of conditions become one. */
export function withTracesOf(query: string, other: string): string {
  const stages = stagesOf(query);
  const { stage, rest } = splitExclusion(other);
  const lists = [stages.spans, rest].map(filterOf);
  if (!lists.every((list) => list !== undefined)) {
    return ALL.test(stages.spans) ? written({ ...stages, spans: other }) : within(query, other);
  }
  return written({ ...stages, spans: piped(stage, queryOf(lists.flatMap(withWordsAnywhere))) });
}

/** The spans of a query that another span filter keeps. */
export function keptBy(spans: string, filter: string): string {
  const conditions = conditionsOf(filter);
  return !conditions ? piped(spans, filter) : conditions.length > 0 ? narrowed(spans, ...conditions) : spans;
}
