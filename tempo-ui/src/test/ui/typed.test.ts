import { conditionText } from '../../main/ui/query/conditions';
import { withCorrections, understood, variantsOf } from '../../main/ui/query/typed';
import { expandWords, withoutWords } from '../../main/ui/query/words';
import { withKnown } from '../../main/ui/views/search/useSearch';
import { equal, test } from './testing';

const NAMES = [
  'span.http.route',
  'span.region',
  'resource.region',
  'event.exception.type',
  'span.http.response.status_code',
];

test('words and key=value become a query', () => {
  const cases = {
    ' {status=error} ': '{status=error}',
    'status = error': '{ status = error }',
    'constraint violation': '{ "constraint violation" }',
    'http.route=/checkout 500': '{ span.http.route = "/checkout" && "500" }',
    'service.name=orders duration>200': '{ resource.service.name = "orders" && duration > 200ms }',
    'region="eu west" && exception.type!=IOError': '{ .region = "eu west" && event.exception.type != "IOError" }',
    'http.response.status_code>=500': '{ span.http.response.status_code >= 500 }',
    'qty=0': '{ "qty=0" }',
    'name=7 || name=8': '{ name = "7" || name = "8" }',
    'a"b }': String.raw`{ "a\"b }" }`,
  };
  equal(
    Object.keys(cases).map((typed) => understood(typed, NAMES)),
    Object.values(cases),
  );
});

test('slips are corrected, and valid queries stay as they are', () => {
  equal(withCorrections('{ service.name = "orders" }', NAMES), '{ resource.service.name = "orders" }');
  equal(
    withCorrections("{ name == 'a b' && http.route = /cart } | rate() with (sample=true)", NAMES),
    '{ name = "a b" && span.http.route = "/cart" } | rate() with (sample=true)',
  );
  equal(
    withCorrections('{ resource.service.name = orders && duration > 500 }', NAMES),
    '{ resource.service.name = "orders" && duration > 500ms }',
  );
  for (const valid of [
    '{ .a=1 && name = "x = y" }',
    '{ span.a > span.b && duration > 1.5s }',
    '{ kind = server } >> { status != ok } | count() > 3',
    '{ span."a b" = nil }',
  ]) {
    equal(withCorrections(valid, NAMES), valid);
  }
});

test('a condition that finds nothing has variants', () => {
  const variants = (operator: string, value: string) =>
    variantsOf({ field: 'span.x', operator, value }).map(conditionText);
  equal(
    [variants('=', '"500"'), variants('=', '500'), variants('=~', '"checkout"'), variants('=~', '".*a.*"')],
    [['span.x = 500'], ['span.x = "500"'], ['span.x =~ ".*checkout.*"'], []],
  );
});

test('only strings that stand alone are words', () => {
  const expanded = expandWords('{ name = "a" && "7" }', ['span.x']);
  equal(
    [expanded.startsWith('{ name = "a" && (('), expanded.includes('span.x =~ "'), expanded.endsWith('span.x = 7)) }')],
    [true, true, true],
  );
  equal(withoutWords('{ "a😀b" && name = "a" }'), '{ 1=1   && name = "a" }');
});

test('results ask for details besides the hints of the user', () => {
  equal(
    withKnown('{ } with (order="newest")', true).replace(/^.*with/, ''),
    ' (order="newest", order="duration", details=true)',
  );
});
