import { useEffect, useMemo, useState } from 'preact/hooks';

import { changesOf, type SideFigures } from '../../api/changes';
import { incidentsOf } from '../../api/incidents';
import { useSettled } from '../../api/settled';
import { about, amount, count, duration } from '../../parts/format';
import { comparing } from '../../parts/incidents';
import { Loading, Problem, Warnings } from '../../parts/Parts';
import { useReleases } from '../../parts/ReleaseMarks';
import { QueryBar } from '../../query/QueryBar';
import { againstOf, asksForErrors, sidesOf } from '../../query/sides';
import { filledPart, selecting } from '../../query/spanFilters';
import { useAnswer } from '../../state/answer';
import { byClock, useTicks } from '../../state/clock';
import { rangeOf, type Range } from '../../state/range';
import { useView, type View } from '../../state/url';
import { CANCELLED } from '../../state/work';
import { CallTree } from './CallTree';
import { DifferingAttributes } from './DifferingAttributes';
import { Findings } from './Findings';
import { lastRestart, type Restart } from './runs';
import { comparingRuns, parametersOf, SideChoice } from './SideChoice';
import { SidesChart } from './SidesChart';
import { isComparable, useAttributes } from './useAttributes';

/** Runs of an application are looked for only among so few spans. */
const FEW_SPANS = 50_000;

/** How two sets of traces differ: in words, by attribute, and call by call. */
export function WhatChanged() {
  const view = useView();
  const [again, setAgain] = useState(0);
  // On a young server all traces are in the last quarter of the range, which would leave none for the time before.
  const fits = againstOf(view) === 'before' && !view.start;
  const asked = useMemo(() => rangeOf(view), [view.since, view.start, view.end, view.tenant, again, useTicks()]);
  const whole = useSettled(asked);
  const filled = useAnswer(
    async (signal) =>
      fits && whole ? filledPart(selecting(view.q ?? ''), whole, signal).catch(() => undefined) : undefined,
    [fits && view.q, fits, whole],
  );
  // Unlike the rest, this is not repeated when the clock moves the range.
  const looksForRuns = fits && filled.value !== undefined && filled.value.spans <= FEW_SPANS;
  const runs = useMemo(() => ({}), [looksForRuns, view.q, view.since, view.tenant, again]);
  const found = useAnswer(
    async (signal) => ({
      runs,
      restart: looksForRuns ? await lastRestart(view.q ?? '', asked, signal).catch(() => undefined) : undefined,
    }),
    [runs],
  );
  const isFitting = fits && (filled.running || (found.value?.runs !== runs && found.failure === undefined));
  useEffect(() => {
    document.title = 'What changed – tempo';
  }, []);
  return (
    <>
      <QueryBar view={view} action="Compare" onAgain={() => setAgain((n) => n + 1)} />
      {whole ? (
        <Comparison
          address={view}
          range={(fits && filled.value?.part) || whole}
          restart={found.value?.restart}
          isFitting={isFitting}
        />
      ) : (
        <Loading text="Comparing …" />
      )}
    </>
  );
}

function Comparison({
  address,
  range,
  restart,
  isFitting,
}: {
  address: View;
  range: Range;
  restart: Restart | undefined;
  isFitting: boolean;
}) {
  const against = againstOf(address);
  const releases = useReleases(range, against === 'version');
  const query = selecting(address.q ?? '');
  // Until the user chooses, the last run of an application or else the newest incident is compared; or of versions, those of the newest release.
  const isUnchosen = against === 'before' && !address.against && !address.selstart;
  const opensOnIncident = isUnchosen && !restart;
  const found = useAnswer(
    async (signal) =>
      against === 'before'
        ? { query, range, ...(await incidentsOf(query, range, signal, { changes: opensOnIncident, quick: true })) }
        : undefined,
    [against === 'before', query, range],
  );
  const incidents = found.value?.incidents.filter(({ compared }) => compared) ?? [];
  const view =
    against === 'version' && !address.service
      ? { ...address, ...parametersOf(releases.value?.[0]) }
      : opensOnIncident && incidents[0]
        ? { ...address, ...comparing(incidents[0]) }
        : isUnchosen && restart
          ? { ...address, ...comparingRuns(restart, range) }
          : address;
  // The first render of another query or range still has the incidents of the last one, which must not be compared.
  const isByClock = useMemo(byClock, [query, range]);
  const isOutdated = found.value !== undefined && (found.value.query !== query || found.value.range !== range);
  const isSearching = found.running || (isOutdated && !isByClock);
  const waits = (isFitting && !view.basestart) || (opensOnIncident && (isSearching || found.failure === CANCELLED));
  // When the clock moves the range, the comparison follows once its incidents are known.
  const compared = (opensOnIncident && found.value?.range) || range;
  const sides = waits ? undefined : sidesOf(view, compared);
  const comparison = useAnswer(
    async (signal) =>
      sides && {
        sides,
        changes:
          (opensOnIncident && found.value?.query === query && found.value.changes) || (await changesOf(sides, signal)),
      },
    [JSON.stringify(sides), compared],
  );
  const { failure, running } = comparison;
  const loaded = useAttributes(comparison.value);
  const { value } = loaded;
  // A busy machine slows other operations too, and these must not lead the findings about an incident.
  const incident = incidents.find((one) => String(one.compared?.start) === view.selstart);
  const isElsewhere = ({ service, kind }: { service: string; kind: string }) =>
    Number(service !== incident?.service) + Number(kind !== incident?.kind);
  const findings = [...(value?.changes.findings ?? [])].sort((a, b) =>
    incident ? isElsewhere(a) - isElsewhere(b) : 0,
  );
  const hasBothSides = value && isComparable(value.changes);
  // Whoever asks what sets some errors apart knows the errors already, and the findings would only repeat them.
  const leadsWithAttributes = against === 'rest' && asksForErrors(query);
  const attributes = hasBothSides && <DifferingAttributes {...value} failure={loaded.failure} view={view} />;
  return (
    <>
      <SideChoice view={view} range={range} releases={releases} incidents={incidents} restart={restart} />
      {found.failure !== undefined && failure === undefined && (
        <Problem failure={found.failure} part="Not checked for incidents" />
      )}

      {!value && (running || (waits && (isFitting || isSearching))) && <Loading text="Comparing …" />}
      {failure !== undefined && <Problem failure={failure} />}
      <Warnings texts={[...new Set([...(found.value?.warnings ?? []), ...(value?.changes.warnings ?? [])])]} />
      {value && (
        <div class={running ? 'comparison verdicts older' : 'comparison verdicts'}>
          <div class="sides" role="status">
            <SideSummary look="selected" name="Current" figures={value.changes.current} />
            <SideSummary look="others" name="Baseline" figures={value.changes.baseline} />
          </div>
          {leadsWithAttributes && attributes}
          {(hasBothSides || value.changes.findings.length > 0) && (
            <Findings changes={{ ...value.changes, findings }} sides={value.sides} />
          )}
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
