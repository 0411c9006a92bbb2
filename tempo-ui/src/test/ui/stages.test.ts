import { calculates, measures, stagesOf, written } from '../../main/ui/query/stages';
import { equal, test } from './testing';

test('a query is taken apart and put together', () => {
  const full = '{ a = 1 } >> { } | select(name, span."a b") | rate() by (name) with (sample=true)';
  equal(stagesOf(full), {
    spans: '{ a = 1 } >> { }',
    columns: ['name', 'span."a b"'],
    measure: '| rate() by (name)',
    hints: 'with (sample=true)',
  });
  for (const query of [
    full,
    '',
    '{ a = 1 }',
    '{ } | select(kind)',
    '{ a = "| rate()" } | count() > 2',
    '{ } | by(a) | select(a) | count() > 2',
    '{ } | rate() | topk(3)',
  ]) {
    equal(written(stagesOf(query)), query);
  }
  equal(written({ spans: '', columns: ['kind'], measure: '', hints: '' }), '{ } | select(kind)');
});

test('a query for series is known as such', () => {
  equal(
    ['{ } | rate()', '{ name = "| rate()" }', '{ } | max(duration) > 1s', '({ } | rate()) / ({ } | rate())'].map(
      measures,
    ),
    [true, false, false, true],
  );
  equal(['{ } | rate()', '({ a = 1 } || { b = 1 }) | rate()', '({ } | rate()) * 2'].map(calculates), [
    false,
    false,
    true,
  ]);
});
