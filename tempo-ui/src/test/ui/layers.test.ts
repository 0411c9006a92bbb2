import { layOut, pack, type Arrow } from '../../main/ui/views/map/layers';
import { equal, test } from './testing';

const arrows = (text: string): Arrow[] => text.split(' ').map((pair) => ({ from: pair[0]!, to: pair[1]! }));
const NAMES = [...'abcdef'];

test('calls lead to the right, and nothing covers anything', () => {
  // With a long edge from a to d, and a cycle of b and c.
  const calls = arrows('ab bc cd ad ae ef cb');
  const { nodes, bends, columns } = layOut(NAMES, calls);
  const column = (key: string) => nodes.get(key)!.column;
  equal(
    calls.map(({ from, to }) => column(from) < column(to)),
    [true, true, true, true, true, true, false],
  );
  equal([column('a'), column('d'), columns], [0, 3, 4]);
  equal(
    bends.get(calls[3]!)!.map((bend) => bend.column),
    [1, 2],
  );
  // A box takes a row, and an arrow that passes takes a quarter of one.
  const places = [
    ...[...nodes.values()].map((node) => ({ ...node, half: 0.495 })),
    ...[...bends.values()].flat().map((bend) => ({ ...bend, half: 0.12 })),
  ];
  for (const { column, row, half } of places) {
    equal(places.filter((other) => other.column === column && Math.abs(other.row - row) < half + other.half).length, 1);
  }
});

test('the same calls give the same picture', () => {
  const calls = arrows('ab ac bd cd ae be ef');
  equal([...layOut([...NAMES].reverse(), [...calls].reverse()).nodes].sort(), [...layOut(NAMES, calls).nodes].sort());
});

test('no row is empty between services that have nothing to do with each other', () => {
  const { nodes } = layOut([...'abcdefgh'], arrows('ab cd ce cf cg ch'));
  const rows = [...nodes.values()].map(({ row }) => row).sort((a, b) => a - b);
  equal(rows[0], 0);
  equal(
    rows.every((row, i) => i === 0 || row - rows[i - 1]! <= 1),
    true,
  );
});

test('in a grid, a database comes after its callers, also if these call each other', () => {
  const { nodes } = pack([...'abc'], arrows('bc cb ba'));
  equal(nodes.get('a')!.column > nodes.get('b')!.column, true);
});

test('two hundred services get a place each in a grid, also if they call each other in a circle', () => {
  const names = Array.from({ length: 200 }, (_, i) => `s${i}`);
  const { nodes, columns, rows } = pack(
    names,
    names.map((from, i) => ({ from, to: names[(i + 1) % 200]! })),
  );
  equal([new Set([...nodes.values()].map(({ column, row }) => `${column} ${row}`)).size, columns, rows], [200, 10, 20]);
});
