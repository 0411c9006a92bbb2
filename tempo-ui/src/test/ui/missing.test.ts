import { h, render } from 'preact';

import { Warnings } from '../../main/ui/parts/Parts';
import { distinct, gapOf, HasBanner, reportGaps } from '../../main/ui/state/missing';
import { list, Report } from '../../main/ui/state/work';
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

test('each warning gets its own cause', () => {
  const causes = {
    'the list of instances was last read from object storage 40 s ago': 'The storage cannot be read',
    'recent data: 3 files of the write-ahead log have not been replayed yet': 'A live-store is behind',
    [`cannot look up s3://traces/t/${BLOCK}/meta.json at b: no response`]: 'The storage cannot be read',
    'recent data of a: connection refused': 'A replica is unavailable',
    'live-store b at c:1: UNAVAILABLE': 'A live-store is unavailable',
    [`block ${BLOCK} is left out: no meta`]: 'A block cannot be read',
    [`t/${BLOCK}/data.parquet does not exist`]: 'A block cannot be read',
  };
  equal(
    Object.keys(causes).map((warning) => gapOf(warning)?.cause),
    Object.values(causes),
  );
});

test('a page without a banner keeps its warnings of missing data', () => {
  const warning = 'partition 4 of the span log has no live-store';
  const leave = showPartial(warning);
  const page = document.createElement('div');
  render(h(HasBanner.Provider, { value: false }, h(Warnings, { texts: [warning] })), page);
  equal(page.textContent, warning);
  leave();
});

test('a warning stays in its place unless the banner has it', () => {
  const warning = 'a reason that the page does not know';
  const inPlace = () => {
    const page = document.createElement('div');
    render(h(Warnings, { texts: [warning] }), page);
    return page.textContent;
  };
  equal(inPlace(), warning);
  const leave = showPartial(warning);
  equal(inPlace(), '');
  leave();
  equal(inPlace(), warning);
});

/** Shows a result whose response had a warning, until the returned function is called. */
function showPartial(warning: string): () => void {
  const { signal } = new AbortController();
  reportGaps(new Headers({ 'x-tempo-caveats': JSON.stringify({ partial: [warning] }) }), signal);
  return list({ isAwaited: false, answer: {}, reports: [Report.of(signal)], cancel() {}, retry() {} });
}

test('warnings about limits and estimates are not gaps', () => {
  const others = [
    '',
    `The spans of this test have test.run.id=${BLOCK}`,
    'live-store sends few of its spans',
    'partition 0 of the span log: the request has 9 bytes, more than the 8 that fit in a message',
    'These traces were sampled before they were stored.',
    `the spans of block ${BLOCK} count twice until blocks a and b are compacted`,
  ];
  equal(
    others.filter((warning) => gapOf(warning)),
    [],
  );
});
