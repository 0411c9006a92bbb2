import { COMPARISONS, tokenize, wordsOf, type Token } from './tokens';

/** The kind of token expected at the cursor: a field, a value to compare it with, and so on. */
export type Wanted =
  | 'query'
  | 'words'
  | 'field'
  | 'comparison'
  | 'value'
  | 'more conditions'
  | 'stage'
  | 'more stages'
  | 'hint'
  | 'nothing';

export interface Place {
  wanted: Wanted;
  /** The part of the text that a suggestion replaces. */
  from: number;
  to: number;
  /** The typed part of it, up to the cursor. */
  typed: string;
  /** For a value: the field that it belongs to. */
  field: string;
  /** A filter of the other conditions of the same braces; empty if there are none, or not all of them must hold. */
  others: string;
}

export function placeAt(text: string, cursor: number): Place {
  const tokens = wordsOf(text);
  const current = tokens.find(
    (token) => token.from < cursor && cursor <= token.to && !['operator', 'brace'].includes(token.kind),
  );
  const [from, to] = current ? [current.from, current.to] : [cursor, cursor];
  const before = tokens.filter((token) => token.to <= from);
  const place = { from, to, typed: text.slice(from, cursor), field: '', others: '' };
  if (isInComment(text, cursor)) {
    return { ...place, wanted: 'nothing' };
  }
  if (tokens.length === 0) {
    return { ...place, to: text.length, from: 0, wanted: 'query' };
  }
  if (tokens.every(({ kind, text }) => kind !== 'operator' && !/^["`{(]/.test(text))) {
    return { ...place, from: 0, to: text.length, typed: text.trim(), wanted: 'words' };
  }
  const last = before.at(-1);
  const brace = before.findLastIndex((token) => token.text === '{' || token.text === '}');
  if (before[brace]?.text !== '{') {
    return { ...place, wanted: outside(before, last, Boolean(current)) };
  }
  place.others = conditionsBeside(text, tokens, before[brace]!, from);
  if (last && COMPARISONS.includes(last.text)) {
    const field = before.at(-2);
    return { ...place, wanted: field?.kind === 'word' ? 'value' : 'nothing', field: field?.text ?? '' };
  }
  if (['{', '(', '&&', '||', '!'].includes(last!.text)) {
    return { ...place, wanted: 'field' };
  }
  return { ...place, wanted: last!.kind === 'word' ? 'comparison' : current ? 'nothing' : 'more conditions' };
}

function isInComment(query: string, cursor: number): boolean {
  return tokenize(query).some(
    ({ kind, text, from, to }) => kind === 'comment' && from < cursor && cursor < (text[1] === '/' ? to + 1 : to),
  );
}

function outside(before: Token[], last: Token | undefined, typing: boolean): Wanted {
  if (last?.text === '|') {
    return 'stage';
  }
  // Parentheses contain fields, or hints after "with".
  let depth = 0;
  const open = before.findLastIndex(({ text }) => (text === ')' ? (depth++, false) : text === '(' && depth-- === 0));
  const called = before[open - 1];
  if (open >= 0 && called?.kind === 'word') {
    return !['(', ','].includes(last!.text) ? 'nothing' : called.text === 'with' ? 'hint' : 'field';
  }
  return !typing && (last?.text === '}' || last?.text === ')') ? 'more stages' : 'nothing';
}

function conditionsBeside(text: string, tokens: Token[], brace: Token, cursor: number): string {
  const first = tokens.indexOf(brace) + 1;
  const end = tokens.findIndex((token, i) => i >= first && /^[{}]$/.test(token.text));
  const inner = tokens.slice(first, end < 0 ? undefined : end);
  if (inner.some((token) => ['||', '(', ')'].includes(token.text))) {
    return '';
  }
  const conditions: string[] = [];
  let start = brace.to;
  const last = end < 0 ? text.length : tokens[end]!.from;
  for (const { from, to } of [...inner.filter((token) => token.text === '&&'), { from: last, to: last }]) {
    const condition = text.slice(start, from).trim();
    if (condition && !(start <= cursor && cursor <= from)) {
      conditions.push(condition);
    }
    start = to;
  }
  return conditions.length > 0 ? `{ ${conditions.join(' && ')} }` : '';
}
