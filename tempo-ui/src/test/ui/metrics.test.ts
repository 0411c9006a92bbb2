import { unitOf, type Series } from '../../main/ui/api/metrics';
import { amount } from '../../main/ui/parts/format';
import { alsoWith, leavesSpansOpen } from '../../main/ui/query/spanFilters';
import { comparisonOf } from '../../main/ui/views/explore/differences';
import { equal, test } from './testing';

test('a query tells the unit of its series', () => {
  const units = {
    '{ } | rate() by (name)': 'per second',
    '{ } | quantile_over_time(duration, .5)': 'seconds',
    '{ } | max_over_time(trace:duration)': 'nanoseconds',
    '{ } | avg_over_time(span.bytes)': 'count',
    '({ } | rate()) / ({ } | rate())': 'count',
  };
  equal(Object.keys(units).map(unitOf), Object.values(units));
  equal([amount(0.0123, 'share'), amount(1.5, 'seconds'), amount(12345, 'per second')], ['1.2%', '1.5 s', '12.3K/s']);
});

test('requests are counted unless the query says which spans it means', () => {
  equal(['', '{ status = error }', '{ resource.service.name = "a" } | rate()'].map(leavesSpansOpen), [
    true,
    true,
    true,
  ]);
  equal(['{ name = "a" }', '{ kind = client }', '{ } >> { }'].map(leavesSpansOpen), [false, false, false]);
  equal(
    alsoWith('{ name = "a" } | rate()', 'kind = server || kind = client'),
    '{ name = "a" && (kind = server || kind = client) }',
  );
});

const counted = (type: string, key: string, value: string, count: number): Series => ({
  labels: [
    { key: '__meta_type', value: { stringValue: type } },
    { key, value: { stringValue: value } },
  ],
  value: count,
});

test('fields are ranked by how far their shares differ', () => {
  const { selected, others, differences } = comparisonOf([
    counted('selection_total', 'name', 'nil', 10),
    counted('baseline_total', 'name', 'nil', 100),
    counted('selection', 'name', 'GET', 5),
    counted('selection', 'name', 'POST', 5),
    counted('baseline', 'name', 'GET', 50),
    counted('baseline', 'name', 'POST', 50),
    // Half of the selected spans have it, and no others.
    counted('selection_total', 'span.with blank', 'nil', 5),
    counted('selection', 'span.with blank', 'x', 5),
    counted('selection_total', 'kind', 'nil', 10),
    counted('baseline_total', 'kind', 'nil', 100),
    counted('selection', 'kind', 'server', 10),
    counted('baseline', 'kind', 'client', 100),
  ]);
  equal([selected, others], [10, 100]);
  equal(
    differences.map(({ evidence, hasMore, ...rest }) => rest),
    [
      {
        field: 'kind',
        distance: 1,
        values: [
          { text: 'server', literal: 'server', selected: 1, others: 0 },
          { text: 'client', literal: 'client', selected: 0, others: 1 },
        ],
      },
      { field: 'span."with blank"', distance: 0.5, values: [{ text: 'x', literal: '"x"', selected: 0.5, others: 0 }] },
    ],
  );
});

test('a value that many selected spans share outranks ids, which differ by chance', () => {
  const ids = Array.from({ length: 40 }, (_, i) => counted(i < 20 ? 'selection' : 'baseline', 'span.id', `id-${i}`, 1));
  const totals = ['span.id', 'span.qty'].flatMap((key) => [
    counted('selection_total', key, 'nil', 20),
    counted('baseline_total', key, 'nil', 20),
  ]);
  const quantities = [
    counted('selection', 'span.qty', '0', 10),
    counted('selection', 'span.qty', '1', 10),
    counted('baseline', 'span.qty', '1', 20),
  ];
  equal(
    comparisonOf([...ids, ...totals, ...quantities]).differences.map(({ field }) => field),
    ['span.qty', 'span.id'],
  );
});
