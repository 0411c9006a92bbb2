// A link on a page often leads to a query or a time range that the page has made, such as those of an incident's
// example. On another tab these would find little or nothing. So the address remembers what the user chose, in
// `ownq` and `owntime`, for as long as it differs from what the page shows. `typed` is the text that the chosen query
// was translated from.

import type { View } from './view';

export const DEFAULT_SINCE = '1h';

/** An address has no empty parameters, so this stands for no query. */
const NO_QUERY = '{ }';

/** The query and time range that the user chose. */
export function chosenIn({ q, since, start, end, ownq, owntime, typed }: View): View {
  const [, from, to] = /^(\d+)-(\d+)$/.exec(owntime ?? '') ?? [];
  return {
    q: ownq === NO_QUERY ? undefined : (ownq ?? q),
    typed,
    ...(!owntime
      ? { since, start, end }
      : from
        ? { start: from, end: to }
        : { since: owntime === DEFAULT_SINCE ? undefined : owntime }),
  };
}

/** The view that a link leads to, with what the user chose in the current one. A query keeps its label. */
export function following(current: View, next: View): View {
  const chosen = chosenIn(current);
  const isSame = (a: View, b: View) => (a.q || NO_QUERY) === (b.q || NO_QUERY);
  return {
    ...next,
    // A view that is copied from the current one has its label, even if it has another query.
    label: isSame(next, current)
      ? (next.label ?? current.label)
      : next.label === current.label
        ? undefined
        : next.label,
    typed: chosen.typed,
    ownq: isSame(next, chosen) ? undefined : chosen.q || NO_QUERY,
    owntime: timeOf(next) === timeOf(chosen) ? undefined : timeOf(chosen),
  };
}

/** The current view with parameters that the user has set. A query or time range among them becomes the chosen one. */
export function choosing(current: View, parameters: View): View {
  return {
    ...current,
    ...('q' in parameters && { ownq: undefined, label: undefined, typed: undefined }),
    ...(('since' in parameters || 'start' in parameters) && { owntime: undefined }),
    ...parameters,
  };
}

/** The text of the query field: what the user typed, unless a link has led to another query. */
export function typedIn({ q = '', typed, ownq }: View): string {
  return typed && q && !ownq ? typed : q;
}

function timeOf({ since, start, end }: View): string {
  return start && end ? `${start}-${end}` : (since ?? DEFAULT_SINCE);
}
