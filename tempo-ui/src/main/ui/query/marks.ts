import { conditionText, filterOf, isFailure, queryOf, type Condition } from './conditions';
import { wordsOf } from './tokens';
import { plain } from './words';

/** Fields that the filter within a trace refuses, because they depend on other spans. */
const OF_TRACE = /^(trace[:.]|traceDuration$|root|nestedSet|span:(childCount$|selfTime$|call|parentService$)|parent\.)/;

/** The filter that marks the matches of a search in one of its traces; undefined if there is nothing to mark. */
export function marksFor(query: string): string | undefined {
  const conditions = (filterOf(query) ?? []).filter(
    (one) => !wordsOf(conditionText(one)).some(({ text }) => OF_TRACE.test(text)),
  );
  if (conditions.some(({ anywhere }) => anywhere)) {
    const own = conditions
      .filter(({ anywhere }) => !anywhere)
      .map(conditionText)
      .join(' && ');
    const words = conditions.filter(({ anywhere }) => anywhere).map((one) => withAnyWord(one).value);
    return `{ ${[...(own ? [`(${own})`] : []), ...words].join(' || ')} }`;
  }
  // Failed spans are marked anyway.
  return conditions.every(isFailure) ? undefined : queryOf(conditions.map(withAnyWord));
}

/** The words of a search may be in different spans, so each span that has one of them is marked. */
function withAnyWord(condition: Condition): Condition {
  const [name, , text] = wordsOf(condition.value);
  const words = name?.text === 'words' && text ? (plain(text.text).match(/"[^"]*"|\S+/g) ?? []) : [];
  return words.length > 1
    ? { ...condition, value: `(${words.map((word) => `words(${JSON.stringify(word)})`).join(' || ')})` }
    : condition;
}
