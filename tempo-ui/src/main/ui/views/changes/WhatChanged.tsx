import { useEffect, useMemo, useState } from 'preact/hooks';

import { changesOf, lastRunsOf, type Runs, type SideFigures } from '../../api/changes';
import { incidentsOf } from '../../api/incidents';
import { settled } from '../../api/settled';
import { about, amount, count, duration } from '../../parts/format';
import { comparing } from '../../parts/incidents';
import { Loading, Problem, Warnings } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { QueryBar } from '../../query/QueryBar';
import { againstOf, asksForErrors, sidesOf } from '../../query/sides';
import { filledPart, selecting } from '../../query/spanFilters';
import { RangeAnswer, useAnswer, type Answer } from '../../state/answer';
import { byClock, useTicks } from '../../state/clock';
import { rangeOf, type Range } from '../../state/range';
import { useView, type View } from '../../state/url';
import { CANCELLED } from '../../state/work';
import { CallTree } from './CallTree';
import { ChangedErrors } from './ChangedErrors';
import { DifferingAttributes } from './DifferingAttributes';
import { Findings } from './Findings';
import { comparingRuns, parametersOf, SideChoice } from './SideChoice';
import { SidesChart } from './SidesChart';
import { isComparable, useAttributes } from './useAttributes';

/** How two sets of traces differ: in words, by attribute, and call by call. */
export function WhatChanged() {
  const view = useView();
  const [again, setAgain] = useState(0);
  // On a young server all traces are in the last quarter of the range, which would leave none for the time before.
  const fits = againstOf(view) === 'before' && !view.start;
  const asked = useMemo(() => rangeOf(view), [view.since, view.start, view.end, again, useTicks()]);
  const whole = useAnswer(() => settled(asked), [asked], { key: ['range'], inBackground: true });
  const range = whole.value;
  const filled = useAnswer(
    async (signal) =>
      fits && range ? filledPart(selecting(view.q ?? ''), range, signal).catch(() => undefined) : undefined,
    [range],
    { key: ['filled', fits && (view.q ?? '')], after: whole },
  );
  const runs = useRuns(view, asked);
  useEffect(() => {
    document.title = 'What changed – tempo';
  }, []);
  return (
    <>
      <QueryBar view={view} action="Compare" onAgain={() => setAgain((n) => n + 1)} />
      {range ? (
        <RangeAnswer.Provider value={whole}>
          <Comparison
            address={view}
            range={(fits && filled.value) || range}
            lastRuns={runs}
            isFitting={fits && filled.running}
          />
        </RangeAnswer.Provider>
      ) : (
        <Loading text="Comparing …" />
      )}
    </>
  );
}

/** The last two runs in a range. They follow the clock only if there were any, which spares a busy server. */
function useRuns(view: View, range: Range): Answer<Runs | undefined> {
  const isWanted = againstOf(view) === 'before';
  const answer: Answer<Runs | undefined> = useAnswer(
    async (signal) => {
      const hadNone = byClock() && !answer.running && !answer.value && answer.failure === undefined;
      return isWanted && !hadNone ? lastRunsOf(selecting(view.q ?? ''), range, signal) : undefined;
    },
    [range],
    { key: ['runs', view.q, isWanted] },
  );
  return answer;
}

function Comparison({
  address,
  range,
  lastRuns,
  isFitting,
}: {
  address: View;
  range: Range;
  lastRuns: Answer<Runs | undefined>;
  isFitting: boolean;
}) {
  const against = againstOf(address);
  const releases = useReleases(range, against === 'version');
  const query = selecting(address.q ?? '');
  // Until the user chooses, the last run of an application or else the newest incident is compared; or of versions, those of the newest release.
  const isUnchosen = against === 'before' && !address.against && !address.selstart;
  const runs = lastRuns.value;
  const opensOnIncident = isUnchosen && !runs;
  const found = useAnswer(
    async (signal) =>
      against === 'before'
        ? { query, range, ...(await incidentsOf(query, range, signal, { changes: opensOnIncident, quick: true })) }
        : undefined,
    [range],
    { key: ['incidents', against === 'before', query], deferred: against === 'before' && !opensOnIncident },
  );
  const incidents = found.value?.incidents.filter(({ compared }) => compared) ?? [];
  const view =
    against === 'version' && !address.service
      ? { ...address, ...parametersOf(releases.value?.[0]) }
      : opensOnIncident && incidents[0]
        ? { ...address, ...comparing(incidents[0]) }
        : isUnchosen && runs
          ? { ...address, ...comparingRuns(runs) }
          : address;
  const isSearching = lastRuns.running || found.running;
  const after = {
    running: (isFitting && !view.basestart) || (isUnchosen && lastRuns.running) || (opensOnIncident && isSearching),
    failure: opensOnIncident && [found.failure, lastRuns.failure].includes(CANCELLED) ? CANCELLED : undefined,
  };
  // When the clock moves the range, the comparison follows once its incidents are known.
  const compared = (opensOnIncident && found.value?.range) || range;
  const sides = after.running || after.failure ? undefined : sidesOf(view, compared);
  // The sides as they were chosen, wherever the range has moved.
  const key = [query, against, isUnchosen, JSON.stringify(sidesOf(address, { start: 0, end: 0 }))];
  const comparison = useAnswer(
    async (signal) =>
      sides && {
        sides,
        changes:
          (opensOnIncident && found.value?.query === query && found.value.changes) || (await changesOf(sides, signal)),
      },
    [JSON.stringify(sides), compared],
    { key: ['comparison', ...key], after },
  );
  const { failure, running } = comparison;
  const loaded = useAttributes(comparison, key);
  const { value } = loaded;
  // A busy machine slows other operations too, and these must not lead the findings about an incident.
  const incident = incidents.find((one) => String(one.compared?.start) === view.selstart);
  const isElsewhere = ({ service, kind }: { service: string; kind: string }) =>
    Number(service !== incident?.service) + Number(kind !== incident?.kind);
  const findings = [...(value?.changes.findings ?? [])].sort((a, b) =>
    incident ? isElsewhere(a) - isElsewhere(b) : 0,
  );
  const hasBothSides = value && isComparable(value.changes);
  const errors = value?.changes.errors?.filter(({ inFindings }) => !inFindings) ?? [];
  const isUnchanged =
    hasBothSides && errors.length === 0 && !value.changes.current.empty && !value.changes.baseline.empty;
  // Whoever asks what sets some errors apart knows the errors already, and the findings would only repeat them.
  const leadsWithAttributes = against === 'rest' && asksForErrors(query);
  const attributes = hasBothSides && <DifferingAttributes {...value} failure={loaded.failure} view={view} />;
  return (
    <>
      <SideChoice view={view} range={range} releases={releases} incidents={incidents} runs={runs} />
      {lastRuns.failure !== undefined && value && <Problem failure={lastRuns.failure} part="Not checked for runs" />}
      {found.failure !== undefined && failure === undefined && (
        <Problem failure={found.failure} part="Not checked for incidents" />
      )}

      {!value && running && <Loading text="Comparing …" />}
      {failure !== undefined && <Problem failure={failure} />}
      <Warnings texts={[...new Set([...(found.value?.warnings ?? []), ...(value?.changes.warnings ?? [])])]} />
      {value && (
        <div class={running ? 'comparison verdicts older' : 'comparison verdicts'}>
          <div class="sides" role="status">
            <SideSummary look="selected" name="Current" figures={value.changes.current} />
            <SideSummary look="others" name="Baseline" figures={value.changes.baseline} />
          </div>
          {leadsWithAttributes && attributes}
          {(isUnchanged || findings.length > 0) && (
            <Findings changes={{ ...value.changes, findings }} sides={value.sides} />
          )}
          <ChangedErrors errors={errors} sides={value.sides} />
          {loaded.running && !leadsWithAttributes && findings.length > 0 && (
            <p class="hint older">Looking for what these calls have in common …</p>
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
      {hasBothSides && (
        <div class={running ? 'comparison older' : 'comparison'}>
          {!leadsWithAttributes && attributes}
          <CallTree key={location.search} changes={value.changes} />
        </div>
      )}
    </>
  );
}

function SideSummary({
  look,
  name,
  figures: { sample, failedShare, medianMs, p95Ms, empty },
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
        {empty || sample.traces === 0
          ? 'no requests'
          : `${amount(failedShare, 'share')} failed of ${about(sample.sampled, count(sample.total, 'request'))} · median ${duration(1e6 * medianMs)} · p95 ${duration(1e6 * p95Ms)}`}
      </span>
    </p>
  );
}
