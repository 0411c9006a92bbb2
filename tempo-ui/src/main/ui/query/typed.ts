import { fieldName } from '../api/fields';
import { conditionText, filterOf, splitExclusion, type Condition } from './conditions';
import { withoutComments, wordsOf } from './tokens';
import { plain } from './words';

const VALID_FIELD =
  /^(\.|(parent|span|resource|event|link|instrumentation)\.|(span|trace|event|link|instrumentation):)|^(name|status|statusMessage|duration|kind|traceDuration|rootName|rootServiceName|nestedSet\w+)$/;
const SHORT_NAMES = new Map([
  ['service', 'resource.service.name'],
  ['service.name', 'resource.service.name'],
  ['operation', 'name'],
]);
/** A brace, unless it begins a logged record. The server's `FreeTextTranslator` has the same rule. */
const TRACEQL =
  /^[\s(]*\{(?!\s*(("[^"]*"|'[^']*')\s*:|(?=.*[\da-f]{16})(trace_?id=\w|\w[\w.-]*(:\s(?!\s*\w+\s*[=!<>])|=[^,"'`&|(}]*, ?[\w.-]+=))))/is;
const NUMBER = /^-?(\d+\.?\d*|\.\d+)$/;
const CONSTANT = /^(-?(\d+\.?\d*|\.\d+)(e\d+)?|(\d[\d.]*(ns|us|µs|ms|s|m|h|d|w|y))+|true|false|nil|minInt|maxInt)$/;

/** A field with its scope; undefined for an attribute that is not among the known names. */
export function scoped(field: string, names: string[]): string | undefined {
  if (VALID_FIELD.test(field)) {
    return field;
  }
  const found = ['span', 'resource', 'event', 'link']
    .map((scope) => fieldName(scope, field))
    .filter((name) => names.includes(name));
  // Some SDKs send keys such as trace.flags, so a known key comes before the scope.
  const otherwise = field.startsWith('trace.') ? field : SHORT_NAMES.get(field);
  return found[1]?.startsWith('resource.') ? fieldName('', field) : (found[0] ?? otherwise);
}

/** A TraceQL comparison from parts as users type them: without scope, quotes or unit. */
export function conditionOf(field: string, operator: string, value: string, names: string[]): Condition {
  const known = scoped(field, names) ?? fieldName('', field);
  return { field: known, operator: operator === '==' ? '=' : operator, value: literalFor(known, operator, value) };
}

function literalFor(field: string, operator: string, value: string): string {
  const bare = /^'[^]*'$/.test(value) ? value.slice(1, -1) : plain(value);
  if (/^(span:)?(status|kind)$/.test(field)) {
    return bare.toLowerCase();
  }
  if (/^((span:|trace:)?duration|traceDuration|span:selfTime)$/.test(field)) {
    return NUMBER.test(bare) && Number(bare) !== 0 ? `${bare}ms` : bare;
  }
  if (/^["`]/.test(value)) {
    return value;
  }
  const isText =
    bare !== value ||
    operator.endsWith('~') ||
    (value !== 'nil' && /^(span:)?(name|statusMessage)$|\.service\.name$|:(id|parentID)$/.test(field));
  return !isText && CONSTANT.test(value) ? value : JSON.stringify(bare);
}

/** Whether a text is something else than TraceQL, such as words or a line of JSON, which the server has to interpret. */
export function isPlain(typed: string): boolean {
  return typed.trim() !== '' && (!TRACEQL.test(withoutComments(typed)) || splitTyped(typed).traceQl !== '');
}

/**
 * Splits a text into the TraceQL that it begins with, and words after it. Without such words, all is `text`.
 * Only the TraceQL can have comments.
 */
export function splitTyped(typed: string): { traceQl: string; text: string } {
  const tokens = wordsOf(typed);
  const last = tokens.findLastIndex(({ text }) => text === '}' || text === ')');
  const firstWord = tokens[last + 1]?.from ?? typed.length;
  const [traceQl, text] = [withoutComments(typed.slice(0, firstWord)), typed.slice(firstWord).trim()];
  const count = (bracket: string) => tokens.filter((token) => token.text === bracket).length;
  const isSplit =
    TRACEQL.test(traceQl) &&
    count('{') === count('}') &&
    /\s$/.test(typed.slice(0, firstWord)) &&
    /^(?!(with|by)\b)(-?[\p{L}"/]|\d)[^{(]*$/u.test(text) &&
    !/^(and|or)$/i.test(text);
  return isSplit ? { traceQl, text } : { traceQl: '', text: typed };
}

/**
 * A typed text with the conditions that a filter has added or removed; undefined if it cannot be edited so.
 *
 * @param before the query that the text stands for
 */
export function retyped(typed: string, before: string, after: string): string | undefined {
  const [old, next] = [before, after].map((query) => filterOf(splitExclusion(query).rest));
  if (!old || !next) {
    return undefined;
  }
  const lacking = (some: Condition[], others: Condition[]) =>
    some.filter((one) => !others.some((other) => conditionText(other) === conditionText(one))).map(asTyped);
  const removed = lacking(old, next).reduce(
    (text, one) => text.replace(` ${one} `, ' ').replace(` ${one.replace('=', ':')} `, ' '),
    ` ${typed} `,
  );
  return [removed.trim(), ...lacking(next, old)].join(' ').trim();
}

function asTyped({ field, operator, value }: Condition): string {
  const short = [...SHORT_NAMES].find(([, full]) => full === field)?.[0] ?? field;
  return short + operator + value.replace(/^"([a-z][\w.-]*)"$/i, '$1');
}
