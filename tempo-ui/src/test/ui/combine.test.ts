// A property of combine.ts: the server accepts each combination of generated queries, and finds the right spans of
// the shop that UnitsTest has sent.

import type { SearchAnswer } from '../../main/ui/api/search';
import { inTracesOf, inTracesWith, keptBy, wholeTraces, withTracesOf } from '../../main/ui/query/combine';
import { narrowed, type Condition } from '../../main/ui/query/conditions';
import { withKnown } from '../../main/ui/views/search/useSearch';
import { equal, randomOf, test } from './testing';

const random = randomOf(globalThis.seed);
const oneOf = <T>(...options: T[]) => options[random(options.length)]!;

const CONDITIONS: Condition[] = [
  { field: 'status', operator: '=', value: 'error' },
  { field: 'resource.service.name', operator: '=', value: '"web"' },
  { field: 'duration', operator: '>', value: '40ms' },
  { field: 'span.db.system.name', operator: '!=', value: 'nil' },
  { field: 'name', operator: '=~', value: '"GET.*|Verify.*"' },
  { field: '', operator: '', value: '(kind = server || name = "a | (b && { })")' },
];

const textOf = ({ field, operator, value }: Condition) => `${field} ${operator} ${value}`.trim();
const condition = () => textOf(oneOf(...CONDITIONS));
const filter = () => oneOf('{ }', `{ ${condition()} }`, `{ ${condition()} }`, `{ ${condition()} || ${condition()} }`);

function spanset(depth: number): string {
  const operand = () =>
    depth === 0 ? filter() : oneOf(filter(), `(${spanset(depth - 1)})`, `(${pipeline(depth - 1)} | coalesce())`);
  return random(2) === 0 ? operand() : `${operand()} ${oneOf('&&', '&&', '||', '>', '>>', '!>', '&<')} ${operand()}`;
}

function pipeline(depth: number): string {
  const stage = () => oneOf('count() > 1', 'by(resource.service.name)', 'select(kind)', spanset(depth));
  return [spanset(depth), ...Array.from({ length: random(3) }, stage)].join(' | ');
}

/** Also with the stages that typed words and negations begin with. */
function query(): string {
  const unwanted = '({ status = error } && { })';
  const exclusion = `${unwanted} !> (${unwanted} !< { !(status = error) })`;
  return oneOf('', '', '', '({ words("cart") } && { }) | ', `${exclusion} | `) + pipeline(1);
}

function ask(path: string, q: string): string {
  const request = new XMLHttpRequest();
  request.open('GET', `../api/${path}?${new URLSearchParams({ q, since: '1h', limit: '100', spss: '100' })}`, false);
  request.send();
  equal([q, request.status === 200 || request.responseText], [q, true]);
  return request.responseText;
}

/** The spans that a query finds, as `trace/span`. */
function spansOf(q: string): string[] {
  const { traces = [] } = JSON.parse(ask('search', q || '{ }')) as SearchAnswer;
  const all = traces.flatMap(({ traceID, spanSets = [] }) =>
    spanSets.flatMap(({ spans = [] }) => spans.map(({ spanID }) => `${traceID}/${spanID}`)),
  );
  return [...new Set(all)].sort();
}

function inTraces(spans: string[], others: string[]): string[] {
  const traces = new Set(others.map((one) => one.split('/')[0]));
  return spans.filter((one) => traces.has(one.split('/')[0]));
}

test(`each combination of queries is valid and finds its spans, seed ${globalThis.seed}`, () => {
  const all = spansOf('{ }');
  let found = 0;
  for (let i = 0; i < globalThis.tries; i++) {
    const [q, added] = [query(), oneOf(...CONDITIONS)];
    const [own, meeting] = [spansOf(q), spansOf(`{ ${textOf(added)} }`)];
    const check = (combined: string, expected: string[]) =>
      equal([q, combined, spansOf(combined)], [q, combined, expected]);
    const both = own.filter((one) => meeting.includes(one));
    check(withKnown(q), own);
    check(withKnown(narrowed(q, added)), both);
    check(keptBy(q, `{ ${textOf(added)} } || { false }`), both);
    check(wholeTraces(q), inTraces(all, own));
    check(withKnown(inTracesOf(q, textOf(added))), inTraces(meeting, own));
    check(withKnown(inTracesWith(q, added)), inTraces(own, meeting));
    check(withTracesOf(q, `{ ${textOf(added)} } | count() > 0`), inTraces(own, meeting));
    ask('metrics/query', `${inTracesWith(inTracesOf(q, textOf(added)), added)} | count_over_time()`);
    found += Number(own.length > 0);
  }
  equal(found > 0, true);
});
