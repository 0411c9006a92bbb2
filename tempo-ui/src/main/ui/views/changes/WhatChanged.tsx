import { useEffect, useMemo, useState } from 'preact/hooks';

import { changesOf, type SideFigures } from '../../api/changes';
import { amount, count, duration } from '../../parts/format';
import { Warnings } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { QueryBar } from '../../query/QueryBar';
import { againstOf, sidesOf } from '../../query/sides';
import { useAnswer } from '../../state/answer';
import { rangeOf } from '../../state/range';
import { useView } from '../../state/url';
import { CallTree } from './CallTree';
import { DifferingAttributes } from './DifferingAttributes';
import { Findings } from './Findings';
import { parametersOf, SideChoice } from './SideChoice';
import { SidesChart } from './SidesChart';

/** How two sets of traces differ: in words, by attribute, and call by call. */
export function WhatChanged() {
  const address = useView();
  const [again, setAgain] = useState(0);
  const range = useMemo(() => rangeOf(address), [address.since, address.start, address.end, address.tenant, again]);
  const against = againstOf(address);
  const releases = useReleases(range, against === 'version');
  // Until the user chooses versions, those of the newest release are compared.
  const view =
    against === 'version' && !address.service ? { ...address, ...parametersOf(releases.value?.[0]) } : address;
  const sides = sidesOf(view, range);
  const { value, failure, running } = useAnswer(
    async (signal) => sides && { sides, overlap: against === 'rest', changes: await changesOf(sides, signal) },
    [JSON.stringify(sides), range],
  );
  useEffect(() => {
    document.title = 'What changed – tempo';
  }, []);
  const isComparable = value && value.changes.current.sample.traces > 0 && value.changes.baseline.sample.traces > 0;
  return (
    <>
      <QueryBar view={view} action="Compare" failure={failure} onAgain={() => setAgain((n) => n + 1)} />
      <SideChoice view={view} range={range} releases={releases} />
      <SidesChart view={view} range={range} sides={sides} releases={releases.value ?? []} />
      {!value && running && (
        <p class="loading older" role="status">
          Comparing …
        </p>
      )}
      <Warnings texts={value?.changes.warnings} />
      {value && (
        <div class={running ? 'comparison older' : 'comparison'}>
          <div class="sides" role="status">
            <SideSummary look="selected" name="Current" figures={value.changes.current} />
            <SideSummary look="others" name="Baseline" figures={value.changes.baseline} />
          </div>
          {isComparable && (
            <>
              <Findings changes={value.changes} current={value.sides.current} />
              <DifferingAttributes {...value} view={view} />
              <CallTree key={JSON.stringify(value.sides)} changes={value.changes} />
            </>
          )}
        </div>
      )}
    </>
  );
}

function SideSummary({
  look,
  name,
  figures: { sample, failedShare, medianMs, p95Ms },
}: {
  look: string;
  name: string;
  figures: SideFigures;
}) {
  const traces = sample.sampled
    ? `a sample of ${sample.traces.toLocaleString('en')} of about ${count(sample.total, 'trace')}`
    : count(sample.traces, 'trace');
  return (
    <p class="keys">
      <i class={look} />
      <span>
        <b>{name}</b> {traces}
        {sample.traces > 0 &&
          ` · ${amount(failedShare, 'share')} failed · median ${duration(1e6 * medianMs)} · p95 ${duration(1e6 * p95Ms)}`}
      </span>
    </p>
  );
}
