import { restartIn } from '../../main/ui/views/changes/runs';
import { equal, test } from './testing';

/** A request every ten seconds, each served by the process with that letter. */
function restartOf(processes: string) {
  return restartIn(
    [...processes].map((pid, i) => {
      const span = { spanID: '1', startTimeUnixNano: `${10 * (i + 1)}000000000` };
      const attributes = [{ key: 'process.pid', value: { stringValue: pid } }];
      return { ...span, traceID: String(i), spanSets: [{ spans: [{ ...span, attributes }] }] };
    }),
  );
}

test('the last two runs of a service are found', () => {
  equal(restartOf('aabbc'), { service: '', previous: 30, last: 50 });
});

test('of services that were restarted together, the one that was asked first begins the run', () => {
  const trace = (second: number, pid: string, ...services: string[]) => {
    const span = { spanID: '1', startTimeUnixNano: `${second}000000000` };
    const text = (key: string, stringValue: string) => ({ key, value: { stringValue } });
    const spans = services.map((one) => ({
      ...span,
      attributes: [text('service.name', one), text('process.pid', pid)],
    }));
    return { ...span, traceID: String(second), spanSets: [{ spans }] };
  };
  const traces = [trace(10, 'a', 'web', 'db'), trace(30, 'b', 'web'), trace(40, 'b', 'web', 'db')];
  equal(restartIn(traces), { service: 'web', previous: 10, last: 30 });
});

test('one process, and replicas that take turns, are no runs', () => {
  equal(['aaa', 'abab', 'abac'].map(restartOf), [undefined, undefined, undefined]);
});
