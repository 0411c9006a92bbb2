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

test('one process, and replicas that take turns, are no runs', () => {
  equal(['aaa', 'abab', 'abac'].map(restartOf), [undefined, undefined, undefined]);
});
