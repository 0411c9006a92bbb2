import type { Edge, MapNode } from '../../main/ui/api/map';
import { curve, draw, placeLabels, type Box } from '../../main/ui/views/map/drawing';
import { equal, test } from './testing';

/** Each service calls five others. The last one is the least busy, and has failed once. */
function treeOf(services: number) {
  const nodes = Array.from({ length: services }, (_, i): MapNode => ({
    id: `s${i}`,
    name: `s${i}`,
    kind: 'service',
    requests: 0,
    failed: 0,
  }));
  const edges = nodes
    .slice(1)
    .map(
      ({ id }, i) =>
        ({ from: `s${Math.floor(i / 5)}`, to: id, calls: 1000 - i, failed: Number(i === services - 2) }) as Edge,
    );
  return { nodes, edges: edges.sort((a, b) => b.failed - a.failed) };
}

test('a large map is small enough to read, and has the way to a rare failure', () => {
  const { nodes, edges } = treeOf(300);
  const { lines, height } = draw(nodes, edges, false);
  const way = ['s2', 's11', 's59', 's299'];
  equal(
    way.filter((id) => [...lines.keys()].some(({ to }) => to === id)),
    way,
  );
  equal(height < 640, true);
  equal(draw(nodes, edges, true).boxes.size, 300);
});

test('a large map has a failing service that nobody calls', () => {
  const { nodes, edges } = treeOf(300);
  nodes.push({ id: 'worker', name: 'worker', kind: 'service', requests: 9, failed: 9 });
  equal(draw(nodes, edges, false).boxes.has('worker'), true);
});

test('no label covers a line', () => {
  const { nodes, edges } = treeOf(16);
  const drawing = draw(nodes, edges, false);
  const labels = [...placeLabels(drawing, new Map(edges.map((edge) => [edge, 36]))).values()];
  const lines = new Path2D([...drawing.lines.values()].map(curve).join(''));
  const canvas = document.createElement('canvas').getContext('2d')!;
  const covering = labels.filter(({ x, y, width, height }) =>
    Array.from({ length: width * height }).some((_, i) =>
      canvas.isPointInStroke(lines, x + (i % width), y + i / width),
    ),
  );
  equal([labels.length, covering.length], [edges.length, 0]);
});

test('a service whose caller is left out does not look like an entry', () => {
  const { nodes, edges } = treeOf(40);
  nodes.push({ id: 'db', name: 'db', kind: 'database', requests: 1, failed: 0 });
  edges.push({ from: 's29', to: 'db', calls: 1, failed: 0 } as Edge);
  const { boxes, lines } = draw(nodes, edges, false);
  equal(
    [...boxes.keys()].filter((id) => ![...lines.keys()].some(({ to }) => to === id)),
    ['s0'],
  );
});

test('no line passes behind a box when all of 40 services are shown', () => {
  const { nodes, edges } = treeOf(40);
  const { boxes, lines } = draw(nodes, edges, true);
  const path = new Path2D([...lines.values()].map(curve).join(''));
  const canvas = document.createElement('canvas').getContext('2d')!;
  const covering = [...boxes.values()].filter(({ x, y, width, height }) =>
    Array.from({ length: height }).some((_, i) => canvas.isPointInStroke(path, x + width / 2, y + i)),
  );
  equal([boxes.size, covering.length], [40, 0]);
});

test('the labels of arrows that join are where these are still apart', () => {
  const { nodes } = treeOf(4);
  const edges = ['s0', 's1', 's2'].map((from) => ({ from, to: 's3', calls: 9, failed: 1 }) as Edge);
  const drawing = draw(nodes, edges, false);
  const labels = placeLabels(drawing, new Map(edges.map((edge) => [edge, 28])));
  const canvas = document.createElement('canvas').getContext('2d')!;
  canvas.lineWidth = 14;
  const isBeside = ({ x, y, width, height }: Box, edge: Edge) =>
    Array.from({ length: width * height }).some((_, i) =>
      canvas.isPointInStroke(new Path2D(curve(drawing.lines.get(edge)!)), x + (i % width), y + i / width),
    );
  equal(
    edges.map((edge) => edges.filter((other) => isBeside(labels.get(edge)!, other))),
    edges.map((edge) => [edge]),
  );
});
