import { textAt, type Attribute } from '../api/values';

const SQL = /^[\s(]*(select|insert|update|delete|merge|replace|upsert|with|call|exec|execute)\b/i;
const COMMENT_OR_TEXT = /'(?:[^'\\]|\\.|'')*(?:'|$)|\/\*.*?\*\/|--[^\n]*/gs;
const VALUE = /(?<![\w"`.:])(?:-?\d[\w.]*|[$:@]\w+|%s|%\(\w+\)s|true\b|false\b)/gi;
const LONG_COLUMNS = /(?<=\bselect )(?:(?! from ).){24,}(?= from )/i;
const MOST_READ = 8000;

/**
 * The SQL of a span without comments, values and long lists of columns, so that the queries of a loop are equal;
 * undefined for other spans. It follows the server's `span:operation`, which the outline of a trace lacks.
 */
export function statementOf(attributes: Attribute[]): string | undefined {
  const sent = textAt(attributes, 'db.query.text') || textAt(attributes, 'db.statement');
  const text = sent?.slice(0, MOST_READ).replace(COMMENT_OR_TEXT, (found) => (found[0] === "'" ? '?' : ' '));
  return text && SQL.test(text)
    ? text
        .replace(VALUE, '?')
        .replace(/\s+/g, ' ')
        .replace(/\?( ?, ?\?)+/g, '?')
        .replace(/\(\?\)( ?, ?\(\?\))+/g, '(?)')
        .replace(LONG_COLUMNS, '…')
        .trim()
    : undefined;
}

/** A statement with its values, but without a long list of columns, which would push its table out of a row. */
export function withoutColumns(statement: string): string {
  return statement.slice(0, MOST_READ).replace(/\s+/g, ' ').replace(LONG_COLUMNS, '…');
}

/** Whether a span's name begins with the verb of its statement, as the names that drivers make do. */
export function summarizes(name: string, statement: string): boolean {
  const verb = SQL.exec(statement)?.[1];
  return verb !== undefined && name.split(' ')[0] === verb.toUpperCase();
}
