import { useEffect, useMemo, useState } from 'preact/hooks';

import { changesOf, lastRunsOf, type LastRuns, type SideFigures } from '../../api/changes';
import { incidentsOf } from '../../api/incidents';
import { serviceIn } from '../../api/releases';
import { settled } from '../../api/settled';
import { about, amount, count, duration, timeRange } from '../../parts/format';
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
        whole.running && <Loading text="Comparing …" />
      )}
    </>
  );
}

/** Until the user chooses, the last run of an application or else the newest incident is compared. */
function isUnchosen(view: View): boolean {
  return againstOf(view) === 'before' && !view.against && !view.selstart;
}

/** The last two runs in a range. Unless chosen, they follow the clock only if there were any, which spares a busy server. */
function useRuns(view: View, range: Range): Answer<LastRuns | undefined> {
  const isChosen = againstOf(view) === 'run';
  const isWanted = isChosen || isUnchosen(view);
  const answer: Answer<LastRuns | undefined> = useAnswer(
    async (signal) => {
      const hadNone = !isChosen && byClock() && !answer.running && !answer.value?.runs && answer.failure === undefined;
      return isWanted && !hadNone ? lastRunsOf(selecting(view.q ?? ''), range, signal) : undefined;
    },
    [range],
    { key: ['runs', view.q, isWanted, isChosen] },
  );
  return isWanted ? answer : { running: false };
}

function Comparison({
  address,
  range,
  lastRuns,
  isFitting,
}: {
  address: View;
  range: Range;
  lastRuns: Answer<LastRuns | undefined>;
  isFitting: boolean;
}) {
  const against = againstOf(address);
  const releases = useReleases(range, against === 'version');
  const query = selecting(address.q ?? '');
  const runs = lastRuns.value?.runs ?? undefined;
  const opensOnIncident = isUnchosen(address) && !runs;
  const service = address.service ?? serviceIn(query);
  const release = releases.value?.find((one) => !service || one.service === service);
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
      ? { ...address, service, ...parametersOf(release) }
      : opensOnIncident && incidents[0]
        ? { ...address, ...comparing(incidents[0]) }
        : runs
          ? { ...address, ...comparingRuns(runs) }
          : address;
  const isSearching = lastRuns.running || found.running;
  const after = {
    running: (isFitting && !view.basestart) || lastRuns.running || (opensOnIncident && isSearching),
    failure: opensOnIncident && [found.failure, lastRuns.failure].includes(CANCELLED) ? CANCELLED : undefined,
  };
  // When the clock moves the range, the comparison follows once its incidents are known.
  const compared = (opensOnIncident && found.value?.range) || range;
  const sides = after.running || after.failure ? undefined : sidesOf(view, compared);
  // The sides as they were chosen, wherever the range has moved.
  const key = [query, against, isUnchosen(address), JSON.stringify(sidesOf(address, { start: 0, end: 0 }))];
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
      {lastRuns.failure !== undefined && (value || against === 'run') && (
        <Problem failure={lastRuns.failure} part="Not checked for runs" />
      )}
      {against === 'run' && lastRuns.value && !runs && <Warnings texts={[lastRuns.value.reason]} />}
      {found.failure !== undefined && failure === undefined && (
        <Problem failure={found.failure} part="Not checked for incidents" />
      )}

      {!value && running && <Loading text="Comparing …" />}
      {failure !== undefined && <Problem failure={failure} />}
      <Warnings texts={[...new Set([...(found.value?.warnings ?? []), ...(value?.changes.warnings ?? [])])]} />
      {value && (
        <div class={running ? 'comparison verdicts older' : 'comparison verdicts'}>
          <div class="sides" role="status">
            <SideSummary
              look="selected"
              name="Current"
              range={value.sides.current.range}
              figures={value.changes.current}
            />
            <SideSummary
              look="others"
              name="Baseline"
              range={value.sides.baseline.range}
              figures={value.changes.baseline}
            />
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
  range,
  figures: { sample, failedShare, medianMs, p95Ms, empty },
}: {
  look: string;
  name: string;
  range: Range;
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
        <small class="hint">{timeRange(1000 * range.start, 1000 * range.end)}</small>
      </span>
    </p>
  );
}
