import { wordsOf } from './tokens';

/** The filter for the spans that have each word of a text. */
export function spansWith(text: string): string {
  const words = text.trim().split(/\s+/);
  return `{ ${words.map((word) => `words(${JSON.stringify(word)})`).join(' && ')} }`;
}

/** Links and saved queries of earlier releases have words as a string alone: `{ "timeout" && kind = client }`. */
export function withWordsFunction(query: string): string {
  const tokens = wordsOf(query);
  const standsAlone = (i: number) =>
    ['{', '&&', '||'].includes(tokens[i - 1]?.text ?? '') && ['}', '&&', '||'].includes(tokens[i + 1]?.text ?? '');
  return tokens
    .filter(({ text }, i) => /^"[^]+"$/.test(text) && standsAlone(i))
    .reduceRight((text, word) => `${text.slice(0, word.from)}words(${word.text})${text.slice(word.to)}`, query);
}

/** A value without its quotes. */
export function plain(literal: string): string {
  try {
    return literal.startsWith('"') ? String(JSON.parse(literal)) : literal.replace(/^`|`$/g, '');
  } catch {
    return literal.replace(/^"|"$/g, '');
  }
}
