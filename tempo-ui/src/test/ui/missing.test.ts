import { distinct, gapOf } from '../../main/ui/state/missing';
import { equal, test } from './testing';

const BLOCK = '0b5c1d2e-0000-4000-8000-00000000000a';

test('warnings with one cause are one gap, from the earliest time', () => {
  const gaps = [
    'partition 0 of the span log: its live-store is 55 s behind, and gets no response from Kafka',
    'partitions 1, 2 of the span log: its live-store is 56 s behind, and gets no response from Kafka (and 1 more)',
    'partition 3 of the span log: its live-store is 200 ms behind',
    'partition 4 of the span log has no live-store',
    'partition 5 of the span log: live-store a at b:1: UNAVAILABLE',
    `cannot read s3://traces/t/${BLOCK}/data.parquet at localhost: no response for 15 s`,
    'blocks of tenant t that were stored since 2026-01-01T00:00:00Z',
  ].map((warning) => gapOf(warning, 100_000)!);
  equal(
    distinct(gaps).map(({ cause, since = 0 }) => [cause, since]),
    [
      ['Kafka does not respond', 44_000],
      ['A live-store is behind', 99_800],
      ['A live-store is unavailable', 0],
      ['The storage cannot be read', 0],
    ],
  );
});

test('warnings about limits and estimates are not gaps', () => {
  const others = [
    '',
    'These traces were sampled before they were stored.',
    `the spans of block ${BLOCK} count twice until blocks a and b are compacted`,
  ];
  equal(
    others.filter((warning) => gapOf(warning)),
    [],
  );
});
