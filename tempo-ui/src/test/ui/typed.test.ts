import { conditionsOf } from '../../main/ui/query/conditions';
import { isPlain } from '../../main/ui/query/typed';
import { spansWith, withWordsFunction } from '../../main/ui/query/words';
import { withKnown } from '../../main/ui/views/search/useSearch';
import { equal, test } from './testing';

test('all but TraceQL is sent to the server to be interpreted', () => {
  equal([' { a }', '({ } | rate())', '', '{ "a" }'].filter(isPlain), []);
  equal(['a=1', '(refused)', '{"traceId": "ab"}'].map(isPlain), [true, true, true]);
});

test('old links have strings that stand alone as words', () => {
  equal(withWordsFunction('{ name = "a" && "7" || "b c" }'), '{ name = "a" && words("7") || words("b c") }');
  equal(withWordsFunction('{ words("7") && "a" = name }'), '{ words("7") && "a" = name }');
});

test('words are conditions of the builder', () => {
  equal(
    conditionsOf(spansWith(' a "b '))?.map(({ value }) => value),
    ['words("a")', String.raw`words("\"b")`],
  );
});

test('results ask for details besides the hints of the user', () => {
  equal(
    withKnown('{ } with (order="newest")', true).replace(/^.*with/, ''),
    ' (order="newest", order="duration", details=true, scan_traces=20000000)',
  );
});
