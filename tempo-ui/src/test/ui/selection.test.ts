import { durationLiteral, zoomed } from '../../main/ui/query/selection';
import { cellsOf, halved } from '../../main/ui/views/search/density';
import { equal, test } from './testing';

const SLOW = { from: 0, to: 1, over: 2 ** 28, upTo: 2 ** 29 };

test('a selection narrows the durations of a query', () => {
  equal(zoomed('', 'duration', SLOW), '{ duration > 268ms && duration <= 537ms }');
  equal(
    zoomed('{ name = "a" && duration >= 100ms }', 'duration', { from: 0, to: 1, over: 2e9 }),
    '{ name = "a" && duration > 2s }',
  );
  equal(zoomed('{ duration >= 1s }', 'duration', { from: 0, to: 1 }), '{ duration >= 1s }');
  equal(
    zoomed('{ a = 1 } >> { b = 2 }', 'duration', SLOW),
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
