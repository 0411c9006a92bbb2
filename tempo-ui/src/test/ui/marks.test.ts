import type { Edge, MapNode } from '../../main/ui/api/map';
import { wholeSteps } from '../../main/ui/state/range';
import { dependsOn, incidentsAffecting } from '../../main/ui/views/service/related';
import { equal, test } from './testing';

const NAMES = ['web', 'cart', 'orders', 'payment', 'ledger', 'stock'];
const edge = (from: string, to: string, failed = 0) => ({ from, to, failed, refused: 0 }) as Edge;
const GRAPH = {
  nodes: NAMES.map((name) => ({ id: name, name, kind: 'service' }) as MapNode),
  edges: [
    edge('web', 'cart'),
    edge('web', 'orders', 9),
    edge('orders', 'payment', 9),
    edge('payment', 'ledger'),
    edge('orders', 'stock'),
  ],
};

test('a service depends on those below it, not on its callers or their other callees', () => {
  equal(NAMES.filter(dependsOn('orders', GRAPH)), ['orders', 'payment', 'ledger', 'stock']);
});

test('the errors of a dependency affect a service only if calls to it failed', () => {
  const affecting = (kind: 'errors' | 'slower') =>
    incidentsAffecting(
      'orders',
      GRAPH,
      NAMES.map((service) => ({ service, kind })),
    ).map(({ service }) => service);
  equal(affecting('errors'), ['orders', 'payment']);
  equal(affecting('slower'), ['orders', 'payment', 'ledger', 'stock']);
});

test('a rate leaves out the steps that its range cuts', () => {
  equal(wholeSteps([60, 120, 180, 181], 59, 60), [1, 3]);
  equal(wholeSteps([60, 120, 180], 0, 60), [0, 3]);
  equal(wholeSteps([60, 61], 59, 60), [0, 2]);
});
