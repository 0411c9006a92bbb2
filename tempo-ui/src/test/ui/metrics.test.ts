import { unitOf, withHint } from '../../main/ui/api/metrics';
import { amount } from '../../main/ui/parts/format';
import { alsoWith, leavesSpansOpen } from '../../main/ui/query/spanFilters';
import { equal, test } from './testing';

test('a query tells the unit of its series', () => {
  const units = {
    '{ } | rate() by (name)': 'per second',
    '{ } | quantile_over_time(duration, .5)': 'seconds',
    '{ } | max_over_time(trace:duration)': 'nanoseconds',
    '{ } | avg_over_time(span.bytes)': 'count',
    '{ } | avg_over_time(trace.duration_ms)': 'count',
    '{ } | sum_over_time(span:selfTime)': 'seconds',
    '({ name = "a" } && { }) !> { } | rate()': 'per second',
    '({ } | rate()) * 60': 'count',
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

test('a hint joins those that a query has', () => {
  const hinted = {
    '{ } | rate() by (name)': '{ } | rate() by (name) with (a=1)',
    '{ } | rate() with(join=false) ': '{ } | rate() with(join=false, a=1) ',
    '{ name = "with (" } | rate()': '{ name = "with (" } | rate() with (a=1)',
  };
  equal(
    Object.keys(hinted).map((query) => withHint(query, 'a=1')),
    Object.values(hinted),
  );
});
