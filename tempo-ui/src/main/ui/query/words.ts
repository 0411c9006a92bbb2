// TraceQL cannot search all fields at once. The page therefore accepts a string as a condition, `{ "constraint violation" && kind = client }`,
// and replaces it by comparisons before it sends the query.

import { containing } from '../api/values';
import { wordsOf, type Token } from './tokens';

export const MOST_FIELDS = 400;
/** The parser limits the length of a chain of operators; parentheses begin a new one. */
const CHAIN = 40;
const TEXT_INTRINSICS = ['name', 'statusMessage', 'event:name'];

/** The strings of a query that stand alone as conditions. */
export function wordsIn(query: string): Token[] {
  const tokens = wordsOf(query);
  return tokens.filter(
    ({ kind, text }, i) =>
      kind === 'string' &&
      /^"[^]+"$/.test(text) &&
      ['{', '&&', '||'].includes(tokens[i - 1]?.text ?? '') &&
      ['}', '&&', '||'].includes(tokens[i + 1]?.text ?? ''),
  );
}

/** The attributes among field names. Those of OpenTelemetry's conventions come first, in case there are too many. */
export function searchableIn(names: string[]): string[] {
  const usual = (name: string) =>
    Number(/^\w+\.(service|exception|error|http|url|db|rpc|messaging|server|user|gen_ai)\./.test(name));
  return names.filter((name) => /^(span|resource|event)\./.test(name)).sort((a, b) => usual(b) - usual(a));
}

export function expandWords(query: string, attributes: string[]): string {
  return replaceWords(query, (literal) => {
    const words = plain(literal);
    const fields = attributes.slice(0, MOST_FIELDS);
    const pattern = containing(words, true);
    const comparisons = [
      ...[...TEXT_INTRINSICS, ...fields].map((field) => `${field} =~ ${pattern}`),
      ...(/^-?\d{1,18}(\.\d+)?$/.test(words) ? fields.map((field) => `${field} = ${words}`) : []),
      ...(/^(errors?|failed)$/i.test(words) ? ['status = error'] : []),
    ];
    const chains = Array.from(
      { length: Math.ceil(comparisons.length / CHAIN) },
      (_, i) => `(${comparisons.slice(i * CHAIN, (i + 1) * CHAIN).join(' || ')})`,
    );
    return `(${chains.join(' || ')})`;
  });
}

/** For checking the syntax: each word becomes a true condition of the same length, so the positions of errors hold. */
export function withoutWords(query: string): string {
  return replaceWords(query, (literal) => '1=1'.padEnd([...literal].length));
}

function replaceWords(query: string, replacement: (literal: string) => string): string {
  return wordsIn(query).reduceRight(
    (text, { from, to, text: literal }) => text.slice(0, from) + replacement(literal) + text.slice(to),
    query,
  );
}

/** A value without its quotes. */
export function plain(literal: string): string {
  try {
    return literal.startsWith('"') ? String(JSON.parse(literal)) : literal.replace(/^`|`$/g, '');
  } catch {
    return literal.replace(/^"|"$/g, '');
  }
}
