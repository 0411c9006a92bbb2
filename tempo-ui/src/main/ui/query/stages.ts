import { wordsOf, type Token } from './tokens';

/** The stages of a query in written order; each may be empty. */
export interface Stages {
  /** The span filter. */
  spans: string;
  /** Fields of a `select` after it. */
  columns: string[];
  /** The metrics stage, with its pipe. */
  measure: string;
  /** The `with` clause. */
  hints: string;
}

const MEASURE = /^(rate|\w+_over_time|compare)$/;

export function stagesOf(query: string): Stages {
  const tokens = wordsOf(query);
  const hints = tokens.find(({ text }) => text === 'with')?.from ?? query.length;
  const end = Math.min(hints, tokens[measureAt(tokens)]?.from ?? hints);
  const before = tokens.filter((token) => token.to <= end);
  const select = before.findLastIndex((token, i) => token.text === 'select' && before[i - 1]?.text === '|');
  const fields = before.slice(select + 2, -1);
  const plain =
    before.at(-1)?.text === ')' &&
    fields.every(({ kind, text }, i) => (i % 2 === 0 ? kind === 'word' || kind === 'keyword' : text === ','));
  const columns = select > 0 && plain ? fields.filter((_, i) => i % 2 === 0).map(({ text }) => text) : [];
  return {
    spans: query.slice(0, columns.length > 0 ? before[select - 1]!.from : end).trim(),
    columns,
    measure: query.slice(end, hints).trim(),
    hints: query.slice(hints).trim(),
  };
}

/** Joins the stages into a query. */
export function written({ spans, columns, measure, hints }: Stages): string {
  const rest = [columns.length > 0 ? `| select(${columns.join(', ')})` : '', measure, hints].filter(Boolean);
  return rest.length > 0 ? [spans || '{ }', ...rest].join(' ') : spans;
}

/** Whether a query computes series. */
export function measures(query: string): boolean {
  return measureAt(wordsOf(query)) >= 0;
}

/** Whether it computes series from other series, and so has no spans of its own. */
export function calculates(query: string): boolean {
  const tokens = wordsOf(query);
  const open = (part: Token[]) =>
    part.filter(({ text }) => text === '(').length - part.filter(({ text }) => text === ')').length;
  const at = measureAt(tokens);
  return at >= 0 && open(tokens.slice(0, at)) > 0;
}

/** The index of the pipe before the first function that computes series, or -1. */
function measureAt(tokens: Token[]): number {
  return tokens.findIndex(({ text }, i) => text === '|' && MEASURE.test(tokens[i + 1]?.text ?? ''));
}
