import { onOtherSpan } from '../../main/ui/api/fields';
import { marksFor } from '../../main/ui/query/marks';
import { joinHint } from '../../main/ui/views/explore/groups';
import { isSampled, orderOf, sorted, totalsOf } from '../../main/ui/views/search/totals';
import { equal, test } from './testing';

const series = (labels: Record<string, string>, value?: number) => ({
  labels: Object.entries(labels).map(([key, stringValue]) => ({ key, value: { stringValue } })),
  value,
});

test('totals have a column for each label, and are sorted as the URL says', () => {
  const { columns, rows } = totalsOf([
    series({ __name__: 'rate', user: 'u10', p: '0.5' }, 2),
    series({ user: 'u9', p: '0.25' }, 10),
    series({ user: 'nil', p: '0.999' }),
  ]);
  const values = (sort?: string) => sorted(rows, orderOf(sort, columns)).map(({ value }) => value);
  equal(columns, ['user', 'p']);
  equal(rows[2]!.labels[0], undefined);
  equal([undefined, 'value', 'user', '-user', 'p', 'gone'].map(values), [
    [10, 2, 0],
    [0, 2, 10],
    [0, 10, 2],
    [2, 10, 0],
    [10, 2, 0],
    [10, 2, 0],
  ]);
});

test('totals are estimates if a hint or the server has sampled', () => {
  const hints = ['sample=true', 'join=false, trace_sample=.1', 'sample=false', 'sample=1', 'exemplars=true'];
  equal(
    hints.map((hint) => isSampled(`{ } | rate() with (${hint})`, {})),
    [true, true, false, false, false],
  );
  const message = 'Values are estimated from 2 of 9 scans of blocks: choose a shorter time to see all';
  equal(isSampled('{ } | rate()', { message }), true);
});

test('an attribute is written as that of the trace', () => {
  equal(
    ['span.id', 'resource.a', '.a.b', '."a b"', '.id', '.span.a'].map((name) => onOtherSpan('trace.', name)),
    ['trace.span.id', 'trace.resource.a', 'trace.a.b', 'trace."a b"', 'trace."id"', 'trace."span.a"'],
  );
});

test('fields of other spans join split traces, and mark no span of a trace', () => {
  equal(
    [joinHint('{ trace.a = 1 }'), joinHint('{ span:selfTime > 1s }'), joinHint('{ }', 'trace.span.a')],
    ['join=true', 'join=true', 'join=true'],
  );
  equal(joinHint('{ span.trace.a = "trace.a" }', 'span.a'), 'join=false');
  equal(marksFor('{ trace.a = 1 && span:selfTime > 1s && name = "a" }'), '{ name = "a" }');
});
