import type { Range } from '../state/range';
import { askJson } from './client';

export interface MapNode {
  id: string;
  kind: 'service' | 'database' | 'external';
  name: string;
  requests: number;
  failed: number;
  /** Of a service, selects its spans. */
  condition?: string;
}

/** The calls from one node to another, by their ids. */
export interface Edge {
  from: string;
  to: string;
  calls: number;
  failed: number;
  refused: number;
  /** Failed calls to a service that has no span for them. */
  unanswered: number;
  p95Ms: number;
  /** Whether only span links show it. Then it has no figures. */
  linked: boolean;
  /** Selects one span for each call. */
  condition: string;
}

/** The response of `/api/map`. */
export interface Graph {
  nodes: MapNode[];
  /** Those with the most failed calls first, then the busiest. */
  edges: Edge[];
  warnings: string[];
}

/** The map of the traces that a query finds. Links need a scan, so `show` first gets it without them. */
export async function mapOf(
  q: string,
  range: Range,
  signal: AbortSignal,
  show: (interim: Graph) => void,
): Promise<Graph> {
  const calls = await askJson<Graph>('api/map', { q, ...range, links: 'false' }, signal);
  show(calls);
  const links = await askJson<Graph>('api/map', { q, ...range, calls: 'false' }, signal);
  return {
    nodes: [...calls.nodes, ...links.nodes.filter(({ id }) => !calls.nodes.some((node) => node.id === id))],
    edges: [
      ...calls.edges,
      ...links.edges.filter(({ from, to }) => !calls.edges.some((edge) => edge.from === from && edge.to === to)),
    ],
    warnings: [...new Set([...calls.warnings, ...links.warnings])],
  };
}
