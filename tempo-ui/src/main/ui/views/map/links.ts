import type { Edge, MapNode } from '../../api/map';
import { inTracesOf } from '../../query/spanFilters';
import { linkTo, type View } from '../../state/url';

/** The search that finds exactly the spans that an edge counts, or those with one outcome. */
export function tracesLink({ condition }: Edge, { q = '', since, start, end }: View, outcome?: string): string {
  return linkTo({
    q: inTracesOf(q, outcome ? `${condition} && span:callOutcome = "${outcome}"` : condition),
    since,
    start,
    end,
  });
}

/** Explores a service, or the calls to a database or another server. */
export function exploreLink({ id, kind, condition }: MapNode, edges: Edge[], { since, start, end }: View): string {
  const spans =
    kind === 'service'
      ? condition
      : edges
          .filter(({ to }) => to === id)
          .map(({ condition }) => `(${condition})`)
          .join(' || ');
  return linkTo({ p: 'explore', q: `{ ${spans} }`, since, start, end });
}
