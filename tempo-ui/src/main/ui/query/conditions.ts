import { stagesOf, written } from './stages';
import { COMPARISONS, wordsOf, type Token } from './tokens';

/** A comparison, each part in TraceQL syntax. Words and an expression in parentheses have only a value. */
export interface Condition {
  field: string;
  operator: string;
  value: string;
  /** For words: whether any span of the trace may have them, and not only the one that meets the other conditions. */
  anywhere?: boolean;
}

export const FAILED: Condition = { field: 'span:outcome', operator: '=', value: '"failed"' };
export const TRACE_FAILED: Condition = { ...FAILED, field: 'trace:outcome' };

/** The server's names: a service with its namespace, and an operation without what varies between requests. */
export const FULL_SERVICE = 'span:service';
export const OPERATION = 'span:operation';

/** Whether a condition asks for spans with errors, by their outcome or by their status. */
export function isFailure(condition: Condition): boolean {
  return [conditionText(FAILED), 'status = error'].includes(conditionText(condition));
}

export const ROOT: Condition = { field: 'nestedSetParent', operator: '<', value: '0' };

/**
 * As {@link ROOT}, but in a trace whose root belongs to a gateway and never arrives it selects the first span below
 * that. This joins split traces, which is slow.
 */
export const TOP: Condition = {
  field: '',
  operator: '',
  value: '(nestedSetLeft = 1 || (nestedSetLeft = 2 && trace:rootName = "" && trace:rootService = ""))',
};

export const FAILED_REQUESTS = queryOf([TRACE_FAILED]);

const SAME: Record<string, string> = {
  'span:name': 'name',
  'span:status': 'status',
  'span:duration': 'duration',
  'span:kind': 'kind',
};

/** The stage with which the server keeps all spans of the traces that have some typed words. */
const WORDS_ANYWHERE = /^\(\{ (words\((?:"(?:[^"\\]|\\.)*"|`[^`]*`)\)) \} && \{ \}\)\s*\|\s*(?=[{(])/;

export function isWords({ field, value }: Condition): boolean {
  return !field && value.startsWith('words(');
}

/** Lets the words of a query that has nothing else match anywhere in the trace, also once conditions are added. */
export function withWordsAnywhere(conditions: Condition[]): Condition[] {
  return conditions.length === 1 && isWords(conditions[0]!) ? [{ ...conditions[0]!, anywhere: true }] : conditions;
}

/** The conditions of a query that is one `{ a && b }`, perhaps after words; undefined for any other. */
export function conditionsOf(query: string): Condition[] | undefined {
  const [stage, words] = WORDS_ANYWHERE.exec(query) ?? [];
  if (stage) {
    return conditionsOf(query.slice(stage.length))?.concat({ field: '', operator: '', value: words!, anywhere: true });
  }
  const tokens = wordsOf(query);
  if (tokens.length === 0) {
    return [];
  }
  if (tokens[0]!.text !== '{' || tokens.at(-1)!.text !== '}') {
    return undefined;
  }
  const parts: Token[][] = [[]];
  let depth = 0;
  for (const token of tokens.slice(1, -1)) {
    if (token.text === '&&' && depth === 0) {
      parts.push([]);
    } else if (/^[{}]$/.test(token.text) || (depth === 0 && parts.at(-1)!.at(-1)?.text === ')')) {
      return undefined;
    } else {
      depth += token.text === '(' ? 1 : token.text === ')' ? -1 : 0;
      parts.at(-1)!.push(token);
    }
  }
  const conditions = tokens.length === 2 ? [] : parts.map((part) => conditionIn(query, part));
  return depth === 0 && conditions.every((condition) => condition !== undefined) ? conditions : undefined;
}

function conditionIn(query: string, part: Token[]): Condition | undefined {
  const [first, operator, value] = part;
  if (first && (first.text === '(' || (first.text === 'words' && operator?.text === '('))) {
    return { field: '', operator: '', value: query.slice(first.from, part.at(-1)!.to) };
  }
  const isComparison =
    part.length === 3 && first!.kind === 'word' && COMPARISONS.includes(operator!.text) && isValue(value!);
  return isComparison
    ? { field: SAME[first!.text] ?? first!.text, operator: operator!.text, value: value!.text }
    : undefined;
}

function isValue(token: Token): boolean {
  return ['string', 'number', 'keyword'].includes(token.kind);
}

/** A condition in TraceQL syntax. */
export function conditionText({ field, operator, value }: Condition): string {
  return field ? `${field} ${operator} ${value}` : value;
}

export function queryOf(conditions: Condition[]): string {
  const words = conditions.findLast(({ anywhere }) => anywhere);
  if (words && conditions.length > 1) {
    return `({ ${words.value} } && { }) | ${queryOf(conditions.filter((one) => one !== words))}`;
  }
  return conditions.length === 0 ? '' : `{ ${conditions.map(conditionText).join(' && ')} }`;
}

/** The conditions of a query's span filter, ignoring later stages; undefined if it is more than one `{ a && b }`. */
export function filterOf(query: string): Condition[] | undefined {
  return conditionsOf(stagesOf(query).spans);
}

/** The stage with which the server leaves out whole traces for a typed negation. It keeps all spans of the others. */
const EXCLUSION = /^(\(\{ ([^]+?) \} && \{ \}\) !> \(\(\{ \2 \} && \{ \}\) !< \{ !\(\2\) \}\))(?:\s*\|\s*(?=[{(])|$)/;

/** Splits a span filter into that stage, the condition of the traces that it leaves out, and the rest. */
export function splitExclusion(spans: string): { stage?: string; excluded?: string; rest: string } {
  const [found = '', stage, excluded] = EXCLUSION.exec(spans) ?? [];
  return { stage, excluded, rest: spans.slice(found.length) };
}

/** The span filter for conditions after the stage of {@link splitExclusion}. */
export function afterExclusion(stage: string | undefined, conditions: Condition[]): string {
  return [stage, queryOf(conditions)].filter(Boolean).join(' | ');
}

export function asksForRoots(query: string): boolean {
  return filterOf(query)?.some((one) => conditionText(one) === conditionText(ROOT)) ?? false;
}

/** Whether a query is about whole traces, rather than specific spans in them. */
export function wantsTraces(query: string): boolean {
  const { spans, columns } = stagesOf(query);
  const conditions = conditionsOf(splitExclusion(spans).rest);
  const ofRoots = asksForRoots(query) || conditions?.some(({ value }) => value === TOP.value);
  const isOfTrace = ({ field, value }: Condition) =>
    value === TOP.value ||
    /^(trace[:.]|traceDuration$|root)/.test(field) ||
    (ofRoots && [ROOT.field, FAILED.field, 'status', 'duration'].includes(field));
  return columns.length === 0 && (conditions?.every(isOfTrace) ?? false);
}

/** Whether a field's value depends on other spans of the trace. */
export function readsOtherSpans(field: string): boolean {
  return /^(trace([:.]|Duration)|root|parent\.|nestedSet(Left|Right)|words$|span:(childCount|selfTime|parent|call))/.test(
    field,
  );
}

/** Whether a query only tests each span by itself, and so finds the same spans in the parts of a split trace. */
export function testsSingleSpans(query: string): boolean {
  return (
    filterOf(query) !== undefined && !wordsOf(query).some(({ kind, text }) => kind === 'word' && readsOtherSpans(text))
  );
}

/** Narrows a query with additional conditions. */
export function narrowed(query: string, ...added: Condition[]): string {
  const stages = stagesOf(query);
  const { stage, rest } = splitExclusion(stages.spans);
  const conditions = conditionsOf(rest);
  const isNew = (condition: Condition) => !conditions?.some((c) => conditionText(c) === conditionText(condition));
  const spans = conditions
    ? afterExclusion(stage, [...conditions, ...added.filter(isNew)])
    : `${stages.spans} | ${queryOf(added)}`;
  return written({ ...stages, spans });
}

/** The trace id, if the text is one in a form used by logs and headers. */
export function traceIdIn(typed: string): string | undefined {
  const text = typed.trim().replace(/^"|"$/g, '');
  const parent = /^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}$/i.exec(text)?.[1];
  return parent ?? (/^(?=.*\d)[0-9a-f]{15,32}$/i.test(text) ? text : undefined);
}
