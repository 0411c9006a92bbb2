import type { ChangedAttributes, Changes, FieldValues, Finding } from '../../main/ui/api/changes';
import { FAILED_REQUESTS } from '../../main/ui/query/conditions';
import { sidesOf } from '../../main/ui/query/sides';
import type { View } from '../../main/ui/state/url';
import { ranked } from '../../main/ui/views/changes/attributes';
import { folded } from '../../main/ui/views/changes/consequences';
import { comparisonOf } from '../../main/ui/views/changes/differences';
import { withAttributes } from '../../main/ui/views/changes/useAttributes';
import { equal, test } from './testing';

function sides(view: View): string[] {
  const { current, baseline } = sidesOf(view, { start: 1000, end: 5000 })!;
  return [current, baseline].map(({ query, range }) => `${query} ${range.start}-${range.end}`);
}

test('now is the last quarter of the range, or the selected time', () => {
  equal(sides({ q: '{ name = "a" } | rate()' }), ['{ name = "a" } 4000-5000', '{ name = "a" } 1000-4000']);
  equal(sides({ against: 'before', selstart: '2000', selend: '2500' }), ['{ } 2000-2500', '{ } 1000-2000']);
});

test('a selection is compared with the rest of the query', () => {
  equal(sides({ against: 'yesterday' }), ['{ } 1000-5000', `{ } ${1000 - 86400}-${5000 - 86400}`]);
  equal(sides({ against: 'week', selstart: '2000', selend: '3000' }), [
    '{ } 2000-3000',
    `{ } ${2000 - 7 * 86400}-${3000 - 7 * 86400}`,
  ]);
  equal(sides({ against: 'rest' }), [`${FAILED_REQUESTS} 1000-5000`, '{ } 1000-5000']);
  equal(sides({ against: 'rest', q: '{ name = "a" }', sel: '{ duration > 1s }', selstart: '2000', selend: '2500' }), [
    '{ name = "a" && duration > 1s } 2000-2500',
    '{ name = "a" } 1000-5000',
  ]);
});

test('a range of over a day compares its last day with the day before', () => {
  const day = 86400;
  const { current, baseline } = sidesOf({ against: 'yesterday' }, { start: 3 * day, end: 10 * day })!;
  equal(
    [current.range, baseline.range],
    [
      { start: 9 * day, end: 10 * day },
      { start: 8 * day, end: 9 * day },
    ],
  );
});

test('the results of a search for errors are compared with traces outside of it', () => {
  equal(sides({ q: '{ status = error }' }), ['{ status = error } 1000-5000', '{ } 1000-5000']);
  equal(sides({ q: '{ name = "a" && status = error && span.http.status_code = 503 }' })[1], '{ name = "a" } 1000-5000');
  equal(sides({ q: '{ status = error } !<< { status = error }' })[1], '{ } 1000-5000');
});

/** The fields of a side, from counts by field and value. */
function counted(fields: Record<string, Record<string, number>>): FieldValues[] {
  return Object.entries(fields).map(([key, values]) => ({
    key,
    spans: Object.values(values).reduce((sum, count) => sum + count),
    values: Object.entries(values).map(([value, spans]) => ({ value, literal: JSON.stringify(value), spans })),
  }));
}

test('fields are ranked by how far their shares differ', () => {
  const selection = counted({ name: { GET: 5, POST: 5 }, 'span.with blank': { x: 5 }, kind: { server: 10 } });
  const rest = counted({ name: { GET: 50, POST: 50 }, kind: { client: 100 } });
  const { selected, others, differences } = comparisonOf(selection, rest);
  equal([selected, others], [10, 100]);
  equal(
    differences.map(({ field, distance, values }) => [field, distance, values[0]]),
    [
      ['kind', 1, { text: 'server', literal: '"server"', selected: 1, others: 0 }],
      ['span."with blank"', 0.5, { text: 'x', literal: '"x"', selected: 0.5, others: 0 }],
    ],
  );
});

const operation = { service: 'cart', operation: 'GET /cart', query: '' };

test('the version leads its card; outcomes, threads and chance come last', () => {
  const ids = (first: number) => Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`id-${first + i}`, 1]));
  const side = (n: number, tenants: Record<string, number>) =>
    counted({
      'span.request.id': ids(100 * n),
      'span.thread.id': { [n]: 40 },
      'span:childCount': { [n]: 40 },
      'resource.container.id': { [`c${n}`]: 40 },
      'resource.k8s.pod.name': { [`cart-${n}`]: 40 },
      'resource.service.version': { [`1.${n}`]: 40 },
      'span.tenant': tenants,
    });
  const found = ranked([{ operation, ...comparisonOf(side(1, { a: 30, b: 10 }), side(0, { a: 5, b: 35 })) }], []);
  equal(
    found.map(({ field, isTelling }) => [field, isTelling]),
    [
      ['resource.service.version', true],
      ['span.tenant', true],
      ['span:childCount', false],
      ['span.thread.id', false],
      ['span.request.id', false],
    ],
  );
  equal(
    found[0]!.duplicates.map(({ field }) => field),
    ['resource.k8s.pod.name', 'resource.container.id'],
  );
});

test('an operation without other spans is not compared', () => {
  const spans = counted({ 'span.tenant': { a: 30 } });
  equal(ranked([{ operation, ...comparisonOf(spans, []) }], []), []);
});

test("a caller's self time, and calls that an error removes, fold under their cause", () => {
  const tree = [null, 0, 1, 0, null, 4].map((parent, id) => ({ id, parent }));
  const kinds = (...findings: [Finding['kind'], number][]) =>
    folded(
      findings.map(([kind, id]) => ({ kind, nodes: [id] }) as Finding),
      tree,
    ).map(({ finding, consequences }) => `${finding.kind} ${consequences.length}`);
  equal(kinds(['more_calls', 2], ['slower', 1], ['slower', 3]), ['more_calls 1', 'slower 0']);
  equal(kinds(['errors', 2], ['fewer_calls', 3], ['fewer_calls', 5], ['fewer_calls', 0]), [
    'errors 1',
    'fewer_calls 0',
    'fewer_calls 0',
  ]);
});

test('attributes outlast a refresh of the comparison, but not a new first finding', () => {
  const changes = (...queries: string[]) =>
    ({ findings: queries.map((query) => ({ query, kind: 'errors' })), warnings: [] }) as unknown as Changes;
  const shared = [[{ key: 'zone' }], [{ key: 'pod' }]];
  const read = {
    of: changes('a', 'b'),
    attributes: { shared, values: [], warnings: [] } as unknown as ChangedAttributes,
  };
  equal(
    withAttributes(changes('a', 'c', 'b'), read)?.findings.map((finding) => finding.shared[0]?.key ?? ''),
    ['zone', '', 'pod'],
  );
  equal(withAttributes(changes('c', 'a'), read), undefined);
});
