import { fieldName } from '../api/tags';
import { containing } from '../api/values';
import { conditionText, queryOf, type Condition } from './conditions';
import { stagesOf } from './stages';
import { tokenize } from './tokens';
import { plain } from './words';

const STRING = /"(?:\\.|[^"\\])*"|`[^`]*`/.source;
const FIELD_AND_OPERATOR = /([\p{L}_.][\p{L}\p{N}_.:-]*)\s*(=~|!~|!=|>=|<=|==?|>|<)\s*/u.source;
/** In text without braces: a comparison, a quoted phrase, or a word. */
const TERM = new RegExp(`${FIELD_AND_OPERATOR}(${STRING}|'[^']*'|\\S+)|${STRING}|\\S+`, 'gu');
/** In TraceQL: a comparison, or a string that is skipped. */
const COMPARISON = new RegExp(`${FIELD_AND_OPERATOR}(${STRING}|'[^']*'|[^\\s(){}&|]+)|${STRING}`, 'gu');

const VALID_FIELD =
  /^(\.|(parent|span|resource|event|link|instrumentation)\.|(span|trace|event|link|instrumentation):)|^(name|status|statusMessage|duration|kind|traceDuration|rootName|rootServiceName|nestedSet\w+)$/;
const SHORT_NAMES = new Map([
  ['service', 'resource.service.name'],
  ['service.name', 'resource.service.name'],
  ['operation', 'name'],
]);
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
  return found[1]?.startsWith('resource.') ? fieldName('', field) : (found[0] ?? SHORT_NAMES.get(field));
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
  if (/^((span:|trace:)?duration|traceDuration)$/.test(field)) {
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

/** Whether a text is plain words and `key=value`, which {@link understood} turns into a query. */
export function isPlain(typed: string): boolean {
  return /^\s*[^\s{(]/.test(typed);
}

/**
 * Converts user input to a query. `key=value` is a condition if the key is a field; otherwise it is searched as words,
 * like the rest.
 */
export function understood(typed: string, names: string[] = []): string {
  const text = typed.trim();
  if (!isPlain(text)) {
    return text;
  }
  if (tokenize(text).some((token) => token.text === '||')) {
    return withCorrections(`{ ${text} }`, names);
  }
  const conditions: Condition[] = [];
  let words: string[] = [];
  const endWords = () => {
    if (words.length > 0) {
      conditions.push({ field: '', operator: '', value: JSON.stringify(words.join(' ')) });
    }
    words = [];
  };
  for (const [term, field, operator, value] of text.matchAll(TERM)) {
    if (field && scoped(field, names)) {
      endWords();
      conditions.push(conditionOf(field, operator!, value!, names));
    } else if (term === '&&') {
      endWords();
    } else if (plain(term) !== '') {
      words.push(plain(term));
    }
  }
  endWords();
  return queryOf(conditions);
}

/**
 * Corrects common mistakes in a query: a missing scope, quote or unit, and `==`. Returns the same text if it has none.
 */
export function withCorrections(query: string, names: string[]): string {
  const { spans } = stagesOf(query);
  const corrected = spans.replace(COMPARISON, (all, field?: string, operator = '', value = '') => {
    if (!field) {
      return all;
    }
    const condition = conditionOf(field, operator, value, names);
    if (VALID_FIELD.test(value) && value.includes('.')) {
      condition.value = value; // a comparison of two fields
    }
    return condition.field === field && condition.operator === operator && condition.value === value
      ? all
      : conditionText(condition);
  });
  return query.replace(spans, () => corrected);
}

/** Alternatives for a condition that finds nothing: the other type, or a substring match. */
export function variantsOf({ field, operator, value }: Condition): Condition[] {
  const text = plain(value);
  const quoted = text !== value;
  if (NUMBER.test(text) && field.includes('.') && !operator.endsWith('~')) {
    return [{ field, operator, value: quoted ? text : JSON.stringify(text) }];
  }
  if (quoted && operator === '=~' && !/^(\(\?i\))?\.\*.*\.\*$/.test(text)) {
    return [{ field, operator, value: JSON.stringify(`.*${text.includes('|') ? `(${text})` : text}.*`) }];
  }
  return quoted && operator === '=' && text !== '' ? [{ field, operator: '=~', value: containing(text) }] : [];
}
