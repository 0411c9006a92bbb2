import type { FoundTrace } from '../../main/ui/api/search';
import { folded } from '../../main/ui/views/search/folding';
import { equal, test } from './testing';

function traces(name: string, seconds: number[], more: Partial<FoundTrace> = {}): FoundTrace[] {
  return seconds.map((second) => ({
    traceID: `${name} ${second}`,
    rootTraceName: name,
    startTimeUnixNano: String(second * 1e9),
    ...more,
  }));
}

const INTERNAL = { request: { internal: true } };
const SCHEDULED = { request: { internal: true, scheduled: true } };
const rowsOf = (list: FoundTrace[], query = '') => folded(list, query).shown.map(({ traceID }) => traceID);

test('the runs of a scheduler, or at regular intervals across a restart, fold into the newest', () => {
  equal(rowsOf(traces('expire', [17, 3], SCHEDULED)), ['expire 17']);
  equal(rowsOf(traces('poll', [93, 83, 30, 20, 10], INTERNAL)), ['poll 93']);
});

test('each error of a job keeps a row', () => {
  const failing = (second: number, message: string) =>
    traces('expire', [second], { ...SCHEDULED, outcome: 'failed', cause: { spanID: '1', message } });
  const list = [traces('expire', [9], SCHEDULED), failing(8, 'no row 7'), failing(7, 'no row 12'), failing(6, 'full')];
  equal(rowsOf(list.flat()), ['expire 9', 'expire 8', 'expire 6']);
});

test('health checks, a script that is run by hand, and the loop of a test are not jobs', () => {
  for (const list of [
    traces('GET /health', [50, 40, 30, 20, 10]),
    traces('invoke_agent', [200, 130, 110, 45, 10], INTERNAL),
    traces('test case', [1.5, 1.375, 1.25, 1.125, 1], INTERNAL),
  ]) {
    equal(rowsOf(list).length, 5);
  }
});

test('background work is listed if a query asks for spans, or if it is all there is', () => {
  const statements = traces('INSERT', [2, 1], { request: { background: true } });
  const list = [...traces('GET /', [3]), ...statements];
  equal(rowsOf(list, '{ resource.service.name = "a" }'), ['GET / 3']);
  equal(rowsOf(list, '{ words("a") }'), ['GET / 3']);
  equal([rowsOf(list, '{ kind = client }').length, rowsOf(statements).length], [3, 2]);
});
