/** The kind of a token, for highlighting, completion and the builder. Only the server validates queries. */
export type Kind = 'blank' | 'comment' | 'string' | 'number' | 'operator' | 'brace' | 'word' | 'keyword' | 'other';

export interface Token {
  kind: Kind;
  text: string;
  from: number;
  to: number;
}

const PIECES: [Kind, RegExp][] = [
  ['blank', /\s+/y],
  // A path such as /*/orders/*/items is no comment.
  ['comment', /\/\/.*|\/\*(?:(?!\*\/)[^])*\*\/(?![\p{L}\p{N}])/uy],
  ['string', /"(?:\\[^]|[^"\\])*"?|`[^`]*`?/y],
  ['number', /\d+(?:\.\d+)?(?:ns|us|µs|ms|s|m|h|d)?(?:\d+(?:\.\d+)?(?:ns|us|µs|ms|s|m|h))*(?![\w.])/y],
  // A name may have parts in quotes, as in span."with blank".
  ['word', /(?:[\p{L}_.][\p{L}\p{N}_.:/@$#-]*)(?:"(?:\\[^]|[^"\\])*"?)?/uy],
  ['operator', /&&|\|\||!=|!~|=~|<=|>=|>>|<<|&>>|&<<|&>|&<|&~|[=<>!~|+\-*/%^,]/y],
  ['brace', /[{}()]/y],
  ['other', /[^]/y],
];

const KEYWORDS = new Set(
  'true false nil error ok unset server client producer consumer internal unspecified'.split(' '),
);

export function tokenize(query: string): Token[] {
  const tokens: Token[] = [];
  for (let from = 0; from < query.length;) {
    for (const [kind, piece] of PIECES) {
      piece.lastIndex = from;
      const text = piece.exec(query)?.[0];
      if (text) {
        tokens.push({
          kind: kind === 'word' && KEYWORDS.has(text) ? 'keyword' : kind,
          text,
          from,
          to: from + text.length,
        });
        from += text.length;
        break;
      }
    }
  }
  return tokens;
}

/** The tokens of a query, without white space and comments. */
export function wordsOf(query: string): Token[] {
  return tokenize(query).filter(({ kind }) => kind !== 'blank' && kind !== 'comment');
}

/** Removes TraceQL's comments, which would swallow the stages that pages append. */
export function withoutComments(query: string): string {
  return tokenize(query)
    .map(({ kind, text }) => (kind === 'comment' ? ' ' : text))
    .join('')
    .trim();
}

export const COMPARISONS = ['=', '!=', '=~', '!~', '>', '>=', '<', '<='];
