import { ROOT, TOP } from '../../main/ui/query/conditions';
import { durationLiteral, zoomed } from '../../main/ui/query/selection';
import { cellsOf, gridOf, halved } from '../../main/ui/views/search/density';
import { equal, test } from './testing';

const SPANS = { field: 'duration' } as const;
const SLOW = { from: 0, to: 1, over: 2 ** 28, upTo: 2 ** 29 };

test('a selection narrows the durations of a query', () => {
  equal(zoomed('', SPANS, SLOW), '{ duration > 268ms && duration <= 537ms }');
  equal(
    zoomed('{ name = "a" && duration >= 100ms }', SPANS, { from: 0, to: 1, over: 2e9 }),
    '{ name = "a" && duration > 2s }',
  );
  equal(zoomed('{ duration >= 1s }', SPANS, { from: 0, to: 1 }), '{ duration >= 1s }');
  equal(
    zoomed('{ a = 1 } >> { b = 2 }', SPANS, SLOW),
    '{ a = 1 } >> { b = 2 } | { duration > 268ms && duration <= 537ms }',
  );
  equal(
    [1, 4096, 1.5e6, 2 ** 30, 7.2e12].map((nanos) => durationLiteral(nanos, Math.ceil)),
    ['1ns', '4.1us', '1.5ms', '1.08s', '7200s'],
  );
});

test('a histogram becomes cells of time and duration', () => {
  const series = (bucket: number, ...samples: [number, number][]) => ({
    labels: [{ key: '__bucket', value: { doubleValue: bucket / 1e9 } }],
    samples: samples.map(([second, value]) => ({ timestampMs: String(second * 1000), value })),
  });
  const { times, durations, cells } = cellsOf(
    [series(2 ** 20, [60, 9], [120, 3], [180, 0]), series(2 ** 21, [190, 4])],
    [series(2 ** 20, [120, 1])],
    { start: 70, end: 190 },
    60,
  );
  equal(times, [70_000, 120_000, 180_000, 190_000]);
  equal([durations[0], durations.at(-1)], [2 ** 17, 2 ** 23]);
  equal(cells, [
    { column: 0, row: 2, spans: 3, failed: 1 },
    { column: 2, row: 3, spans: 4, failed: 0 },
  ]);
});

test('600 ms and 1 s get rows of their own', () => {
  const whole = {
    times: [0, 1],
    durations: [2 ** 28, 2 ** 29, 2 ** 30],
    cells: [{ column: 0, row: 1, spans: 9, failed: 3 }],
  };
  const upper = { times: [0, 1], durations: [2 ** 29, 2 ** 30], cells: [{ column: 0, row: 0, spans: 2, failed: 2 }] };
  const { durations, cells } = halved(whole, upper);
  equal(
    durations.map((nanos) => Math.round(nanos / 1e6)),
    [268, 380, 537, 759, 1074],
  );
  equal(cells, [
    { column: 0, row: 2, spans: 7, failed: 1 },
    { column: 0, row: 3, spans: 2, failed: 2 },
  ]);
});

test('a selection of requests names their span once', () => {
  for (const span of [ROOT, TOP]) {
    const once = zoomed('', { field: 'duration', span }, SLOW);
    equal(zoomed(once, { field: 'duration', span }, SLOW), once);
  }
  equal(
    zoomed('', { field: 'duration', span: ROOT }, SLOW),
    '{ nestedSetParent < 0 && duration > 268ms && duration <= 537ms }',
  );
});

test('a request is in the row of its bin, and one without a duration in the lowest', () => {
  const cells = [
    { step: 1, bin: 57, requests: 3, failed: 1 },
    { step: 0, bin: 0, requests: 2, failed: 0 },
  ];
  const grid = gridOf({ cells, startUnixMs: 10_000, stepMs: 5000 }, { start: 10, end: 17 });
  equal(grid.times, [10_000, 15_000, 18_000]);
  equal(grid.durations.slice(grid.cells[0]!.row).slice(0, 2), [2 ** 28, 2 ** 28.5]);
  equal(grid.cells[1]!.row, 0);
});
