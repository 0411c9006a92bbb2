import { inTracesOf, wholeTraces, withTracesOf } from '../../main/ui/query/combine';
import { conditionsOf, FAILED, narrowed, queryOf } from '../../main/ui/query/conditions';
import { marksFor } from '../../main/ui/query/marks';
import { withoutComments } from '../../main/ui/query/tokens';
import { isPlain, retyped, splitTyped } from '../../main/ui/query/typed';
import { spansWith, withWordsFunction } from '../../main/ui/query/words';
import { withKnown } from '../../main/ui/views/search/useSearch';
import { equal, test } from './testing';

test('all but TraceQL is sent to the server to be interpreted', () => {
  equal([' { a }', '({ } | rate())', '', '{ "a" }'].filter(isPlain), []);
  equal(['a=1', '(refused)', '{"traceId": "ab"}'].map(isPlain), [true, true, true]);
});

test('a logged record is not taken for TraceQL', () => {
  const id = 'ab'.repeat(16);
  const records = ["{'user': 7}", `{ user: 7,\n  trace_id: '${id}' }`, `{a=1, trace=${id}}`, `{traceId=${id}}`];
  equal(records.filter(isPlain), records);
  equal(['{service.name=orders}', '{name="a, b=c"}', '{ trace:id = "ab" }', '{a=1} | by(b, c)'].filter(isPlain), []);
  equal([`{ trace: id = "${id}" }`, '{ status: error }', '{.a=1, .b=2}', `{.md5=${id}}`].filter(isPlain), []);
});

test('a link from the map keeps all spans of the traces that match', () => {
  const stage = '({ .x } && { }) !> (({ .x } && { }) !< { !(.x) })';
  equal(
    ['', '{ .a = 1 }', '({ .a } && { })', `${stage} | { .a = 1 }`].map((query) => wholeTraces(query)),
    ['', '({ .a = 1 } && { })', '({ .a } && { })', `${stage} | ({ .a = 1 } && { })`],
  );
});

test('words after TraceQL narrow it', () => {
  equal(splitTyped('{ a = 1 } | select(b) globex -x'), { traceQl: '{ a = 1 } | select(b)', text: 'globex -x' });
  equal(withTracesOf('{ .a = 1 } | select(b)', '{ words("c") }'), '({ words("c") } && { }) | { .a = 1 } | select(b)');
  equal(withTracesOf('{ }', '{ words("c") }'), '{ words("c") }');
});

test('words stay anywhere in the trace when their query is edited, marked or linked', () => {
  const query = '({ words("a }") } && { }) | { name = "b" }';
  equal(queryOf(conditionsOf(query)!), query);
  equal(queryOf(conditionsOf(query)!.slice(1)), '{ words("a }") }');
  equal(narrowed(query, FAILED), '({ words("a }") } && { }) | { name = "b" && span:outcome = "failed" }');
  equal(marksFor(query), '{ (name = "b") || (words("a") || words("}")) }');
  equal(inTracesOf(query, '.c'), '({ words("a }") } && { }) | ({ name = "b" } && { .c }) | { .c }');
  equal(narrowed('{ words("a") && .b = 1 }', FAILED), '{ words("a") && .b = 1 && span:outcome = "failed" }');
});

test('comments are removed, and paths are not taken for them', () => {
  for (const commented of [
    '{ a = " // " } /* with */',
    '{ a = " // " }// note',
    '{ a = " // " } // see (b) too',
    '// first\n{ a = " // " } // last',
    '/* first */ { a = " // "/* it"s */} // last',
  ]) {
    equal(isPlain(commented), false);
    equal(withoutComments(commented), '{ a = " // " }');
  }
  for (const text of ['/api/*/*', '/*/orders', 'route=/*', 'https://a/b', '/*/orders/*/items', 'GET //double']) {
    equal(splitTyped(`// note\n{ a = 1 } ${text}`), { traceQl: '{ a = 1 }', text });
    equal(splitTyped(`{ a = 1 } /* note */ ${text}`), { traceQl: '{ a = 1 }', text });
  }
});

test('the end of a query is not taken for words', () => {
  const queries = ['{ } | count() > 2', '{ } | rate() by', '{ } with', '({ } | rate()) - 5', '{ (a) b', '{ a = "} b"'];
  equal(queries.filter(isPlain), []);
});

test('a filter is added to a typed text, and removed from it', () => {
  const [plain, filtered] = ['{ words("a") }', '{ words("a") && resource.service.name = "orders" }'];
  equal(retyped('a', plain, filtered), 'a service=orders');
  equal(retyped('service=orders a', filtered, plain), 'a');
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
    ' (order="newest", order="duration", details=true, jobs=true, excerpt=80, scan_traces=20000000)',
  );
});

test('words with a filter after a structural query choose among its traces', () => {
  equal(
    withTracesOf('{ .a } > { .b }', '({ words("x") } && { }) | { kind = server }'),
    '({ words("x") } && { }) | ({ kind = server } && { }) | { .a } > { .b }',
  );
});
