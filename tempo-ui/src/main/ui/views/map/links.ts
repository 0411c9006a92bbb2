import type { Edge, MapNode } from '../../api/map';
import { serviceLink } from '../../parts/services';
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

/** The page of a service, or the overview of the calls to a database or another server. */
export function nodeLink({ id, kind, name }: MapNode, edges: Edge[], view: View): string {
  if (kind === 'service') {
    return serviceLink(name, view);
  }
  const calls = edges.filter(({ to }) => to === id).map(({ condition }) => `(${condition})`);
  return linkTo({ p: 'explore', q: `{ ${calls.join(' || ')} }`, since: view.since, start: view.start, end: view.end });
}
