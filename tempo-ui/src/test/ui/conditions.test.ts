import { conditionsOf, narrowed, traceIdIn } from '../../main/ui/query/conditions';
import { marksFor } from '../../main/ui/query/marks';
import { equal, test } from './testing';

const FAILED = { field: 'status', operator: '=', value: 'error' };

test('a filter of conditions is read and written', () => {
  equal(conditionsOf(''), []);
  equal(conditionsOf('{ }'), []);
  equal(conditionsOf('{ span:name = "a && b" && span."with blank" >= 1.5 }'), [
    { field: 'name', operator: '=', value: '"a && b"' },
    { field: 'span."with blank"', operator: '>=', value: '1.5' },
  ]);
  for (const more of [
    '{ a = 1 || b = 2 }',
    '{ a = 1 } | rate()',
    '{ a = 1 && }',
    '{ (a = 1) || b = 2 }',
    '{ (a = 1 }',
    '{ (a) } && { (b) }',
    '{ a = b }',
    '{ a = 1',
    'a = 1',
  ]) {
    equal([more, conditionsOf(more)], [more, undefined]);
  }
});

test('a condition is added where it narrows the spans', () => {
  const cases = {
    '': '{ status = error }',
    '{ status = error }': '{ status = error }',
    '{ name = "a" }': '{ name = "a" && status = error }',
    '{ name = "a" || name = "b" }': '{ name = "a" || name = "b" } | { status = error }',
    '{ name = "a" } | rate() by (name)': '{ name = "a" && status = error } | rate() by (name)',
    '{ name = "with" } >> { } with (order="duration")':
      '{ name = "with" } >> { } | { status = error } with (order="duration")',
  };
  for (const [query, expected] of Object.entries(cases)) {
    equal(narrowed(query, FAILED), expected);
  }
});

test('words and parentheses are conditions, too', () => {
  equal(
    narrowed('{ words("a b") && (x = 1 || (y = 2 && z = 3)) }', FAILED),
    '{ words("a b") && (x = 1 || (y = 2 && z = 3)) && status = error }',
  );
});

test('a trace id is known in what people copy', () => {
  const id = '5b8efff798038103d269b633813fc60c';
  equal(traceIdIn(` "${id}" `), id);
  equal(traceIdIn(`00-${id}-4d00000000000001-01`), id);
  equal(
    [traceIdIn('deadbeefdeadbeef'.slice(0, 12)), traceIdIn('cart'), traceIdIn(`{ trace:id = "${id}" }`)],
    [undefined, undefined, undefined],
  );
});

test('a trace marks the matches of a search with a filter that single spans can meet', () => {
  equal(
    marksFor('{ words(`"read timeout" bank`) && kind = client } | select(name)'),
    '{ (words("\\"read timeout\\"") || words("bank")) && kind = client }',
  );
  equal(marksFor('{ name = "a" && trace:duration > 1s && (kind = server || nestedSetParent < 0) }'), '{ name = "a" }');
  equal(['', '{ status = error && nestedSetParent < 0 }', '{ } >> { }'].map(marksFor), [
    undefined,
    undefined,
    undefined,
  ]);
});
