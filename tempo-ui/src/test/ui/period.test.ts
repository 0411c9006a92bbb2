import type { Finding } from '../../main/ui/api/changes';
import { settledSteps } from '../../main/ui/state/range';
import { periodIn } from '../../main/ui/views/search/period';
import { equal, test } from './testing';

/** The period in an hour with a value for each minute. */
function period(kind: Finding['kind'], valueOf: (minute: number) => number) {
  const samples = Array.from({ length: 60 }, (_, minute) => ({
    timestampMs: String(60_000 * (minute + 1)),
    value: valueOf(minute) * (1 + 0.05 * (minute % 3)),
  }));
  return periodIn({ samples }, { start: 0, end: 3600 }, kind);
}

test('a change has its own start, and an end if it is over', () => {
  equal(
    period('slower', (minute) => (minute >= 36 ? 0.4 : 0.02)),
    { start: 36 * 60 },
  );
  equal(
    period('slower', (minute) => (minute >= 46 && minute < 50 ? 0.4 : 0.02)),
    { start: 46 * 60, end: 50 * 60 },
  );
  equal(
    period('fewer_calls', (minute) => (minute >= 52 ? 0 : 8)),
    { start: 52 * 60 },
  );
});

test('the peaks of a change are not its start', () => {
  equal(
    period('more_calls', (minute) => (minute < 48 ? 1 : minute < 51 ? 10 : 26)),
    { start: 48 * 60 },
  );
});

test('steps without spans do not end a slowdown', () => {
  equal(
    period('slower', (minute) => (minute % 2 ? 0 : minute >= 50 ? 0.4 : 0.02)),
    { start: 50 * 60 },
  );
});

test('steady values and earlier changes have no period', () => {
  equal(
    period('slower', () => 0.02),
    undefined,
  );
  equal(
    period('errors', (minute) => Number(minute >= 10 && minute < 15)),
    undefined,
  );
});

test('steps are unsettled while much of them may still arrive', () => {
  const now = Math.floor(Date.now() / 1000);
  const settled = (...ago: number[]) =>
    settledSteps(
      ago.map((seconds) => now - seconds),
      { start: now - 3600, end: now },
    );
  equal(settled(123, 63, 3, 0), 3);
  equal(settled(400, 300, 0), 3);
  equal(settled(20, 15, 10, 5, 0), 3);
  equal(settled(700, 640, 637), 3);
  equal(settledSteps([now - 40, now - 30], { start: now - 50, end: now - 30 }), 1);
});
