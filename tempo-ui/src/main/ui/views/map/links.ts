import type { Edge, MapNode } from '../../api/map';
import { serviceLink } from '../../parts/services';
import { inTracesOf, wholeTraces } from '../../query/combine';
import { conditionText } from '../../query/conditions';
import { atLeast } from '../../query/selection';
import { typedIn } from '../../state/chosen';
import { linkTo, type View } from '../../state/url';

/** The search that finds exactly the spans that an edge counts, or those with one outcome. */
export function tracesLink(edge: Edge, view: View, outcome?: string): string {
  return callsLink(edge, view, outcome ? `${outcome} calls` : 'calls', outcome && `span:callOutcome = "${outcome}"`);
}

/** The search for the calls of an edge that took at least its p95. */
export function slowestLink(edge: Edge, view: View): string {
  return callsLink(edge, view, 'slowest calls', conditionText(atLeast(edge.p95Ms / 1000)));
}

function callsLink({ condition, from, to }: Edge, view: View, calls: string, also?: string): string {
  const { q = '', since, start, end } = view;
  const [caller, callee] = [from, to].map((id) => id.replace(/^\w+:/, '') || 'unnamed');
  return linkTo({
    q: inTracesOf(q, also ? `${condition} && ${also}` : condition),
    label: `${calls} from ${caller} to ${callee}${q && `, in ${view.label ?? `traces with ${typedIn(view)}`}`}`,
    since,
    start,
    end,
  });
}

/** The page of a service, or the overview of the calls to a database or another server, in the same traces. */
export function nodeLink({ id, kind, name }: MapNode, edges: Edge[], view: View): string {
  const { q = '', since, start, end } = view;
  if (kind === 'service') {
    return serviceLink(name, {
      ...view,
      q: wholeTraces(q),
      label: q && (view.label ?? `traces with ${typedIn(view)}`),
    });
  }
  const calls = edges.filter(({ to }) => to === id).map(({ condition }) => `(${condition})`);
  return linkTo({ p: 'explore', q: inTracesOf(q, calls.join(' || ')), since, start, end });
}
