import type { Incident } from '../../api/incidents';
import type { Edge, Graph } from '../../api/map';
import { isNodeOf } from '../../parts/services';

/** A test for a service itself and the services that it calls, directly or through others, along some edges. */
export function dependsOn(
  service: string,
  { nodes, edges }: Pick<Graph, 'nodes' | 'edges'>,
  counts: (edge: Edge) => boolean = () => true,
): (other: string) => boolean {
  const reached = new Set(nodes.filter((node) => isNodeOf(service, node)).map(({ id }) => id));
  for (const id of reached) {
    edges.filter((edge) => edge.from === id && counts(edge)).forEach(({ to }) => reached.add(to));
  }
  return (other) => other === service || nodes.some((node) => reached.has(node.id) && isNodeOf(other, node));
}

/** A service's own incidents and those of its dependencies. Errors count only if they can have reached it. */
export function incidentsAffecting<T extends Pick<Incident, 'service' | 'kind'>>(
  service: string,
  graph: Pick<Graph, 'nodes' | 'edges'>,
  incidents: T[],
): T[] {
  const isCalled = dependsOn(service, graph);
  const hasFailed = dependsOn(service, graph, ({ failed, refused }) => failed + refused > 0);
  return incidents.filter(({ service: other, kind }) =>
    (kind === 'errors' || kind === 'failing' ? hasFailed : isCalled)(other),
  );
}
