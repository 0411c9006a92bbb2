import { useEffect, useState } from 'preact/hooks';

import { changesOf, type SideFigures } from '../../api/changes';
import { incidentsOf } from '../../api/incidents';
import { about, amount, count, duration } from '../../parts/format';
import { comparing } from '../../parts/incidents';
import { Loading, Problem, Warnings } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { QueryBar } from '../../query/QueryBar';
import { againstOf, sidesOf } from '../../query/sides';
import { fitted, selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import { useTicks } from '../../state/clock';
import { rangeOf, type Range } from '../../state/range';
import { useView, type View } from '../../state/url';
import { CANCELLED } from '../../state/work';
import { CallTree } from './CallTree';
import { DifferingAttributes } from './DifferingAttributes';
import { Findings } from './Findings';
import { parametersOf, SideChoice } from './SideChoice';
import { SidesChart } from './SidesChart';

/** How two sets of traces differ: in words, by attribute, and call by call. */
export function WhatChanged() {
  const view = useView();
  const [again, setAgain] = useState(0);
  // On a young server all traces are in the last quarter of the range, which would leave none for the time before.
  const fits = againstOf(view) === 'before' && !view.start;
  const { value: range } = useAnswer(
    async (signal) =>
      fits ? fitted(selecting(view.q ?? ''), rangeOf(view), signal).catch(() => rangeOf(view)) : rangeOf(view),
    [fits && view.q, fits, view.since, view.start, view.end, view.tenant, again, useTicks()],
  );
  useEffect(() => {
    document.title = 'What changed – tempo';
  }, []);
  return (
    <>
      <QueryBar view={view} action="Compare" onAgain={() => setAgain((n) => n + 1)} />
      {range ? <Comparison address={view} range={range} /> : <Loading text="Comparing …" />}
    </>
  );
}

function Comparison({ address, range }: { address: View; range: Range }) {
  const against = againstOf(address);
  const releases = useReleases(range, against === 'version');
  const query = selecting(address.q ?? '');
  const found = useAnswer(
    async (signal) => (against === 'before' ? incidentsOf(query, range, signal) : undefined),
    [against === 'before', range],
  );
  const incidents = found.value?.incidents.filter(({ compared }) => compared) ?? [];
  // Until the user chooses, the newest incident is compared; or of versions, those of the newest release.
  const opensOnIncident = against === 'before' && !address.against && !address.selstart;
  const view =
    against === 'version' && !address.service
      ? { ...address, ...parametersOf(releases.value?.[0]) }
      : opensOnIncident && incidents[0]
        ? { ...address, ...comparing(incidents[0]) }
        : address;
  const waits = opensOnIncident && (found.running || found.failure === CANCELLED);
  const sides = waits ? undefined : sidesOf(view, range);
  const { value, failure, running } = useAnswer(
    async (signal) => sides && { sides, changes: await changesOf(sides, signal, true) },
    [JSON.stringify(sides), range],
  );
  const isComparable = value && value.changes.current.sample.traces > 0 && value.changes.baseline.sample.traces > 0;
  return (
    <>
      <SideChoice view={view} range={range} releases={releases} incidents={incidents} />
      {found.failure !== undefined && failure === undefined && (
        <Problem failure={found.failure} part="Not checked for incidents" />
      )}

      {!value && (running || (waits && found.running)) && <Loading text="Comparing …" />}
      {failure !== undefined && <Problem failure={failure} />}
      <Warnings texts={value?.changes.warnings} />
      {value && (
        <div class={running ? 'comparison verdicts older' : 'comparison verdicts'}>
          <div class="sides" role="status">
            <SideSummary look="selected" name="Current" figures={value.changes.current} />
            <SideSummary look="others" name="Baseline" figures={value.changes.baseline} />
          </div>
          {(isComparable || value.changes.findings.length > 0) && (
            <Findings changes={value.changes} current={value.sides.current} />
          )}
        </div>
      )}
      <SidesChart
        view={view}
        range={range}
        sides={sides}
        releases={releases.value ?? []}
        incidents={incidents}
        isCompared={value !== undefined}
      />
      {isComparable && (
        <div class={running ? 'comparison older' : 'comparison'}>
          <DifferingAttributes {...value} view={view} />
          <CallTree key={location.search} changes={value.changes} />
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
  return (
    <p class="keys">
      <i class={look} />
      <span>
        <b>{name}</b>{' '}
        {sample.traces === 0
          ? 'no requests'
          : `${amount(failedShare, 'share')} failed of ${about(sample.sampled, count(sample.total, 'request'))} · median ${duration(1e6 * medianMs)} · p95 ${duration(1e6 * p95Ms)}`}
      </span>
    </p>
  );
}
