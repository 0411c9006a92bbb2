import { fieldName } from '../api/fields';
import type { Condition } from './conditions';
import { plain } from './words';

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

/** Whether a text is something else than TraceQL, such as words or a line of JSON, which the server has to interpret. */
export function isPlain(typed: string): boolean {
  return typed.trim() !== '' && !/^[\s(]*\{(?!\s*"[^"]*"\s*:)/.test(typed);
}
