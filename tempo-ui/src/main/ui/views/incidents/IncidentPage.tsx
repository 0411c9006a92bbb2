import { useEffect, useState } from 'preact/hooks';

import { ApiError } from '../../api/client';
import { askDiagnosis } from '../../api/diagnosis';
import { incidentsOf, type Incident, type Incidents } from '../../api/incidents';
import { visible } from '../../api/values';
import { count, time } from '../../parts/format';
import { titleOf } from '../../parts/IncidentCard';
import { changesLink, periodOf, rangeOfIncident } from '../../parts/incidents';
import { Loading, Problem, Warnings } from '../../parts/Parts';
import { serviceLink } from '../../parts/services';
import { stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import { useBannerForMessage } from '../../state/missing';
import type { Range } from '../../state/range';
import { addressOf, linkTo, type View } from '../../state/url';
import { PinButton } from '../pins/PinButtons';
import { newestFirst, Results } from '../search/Results';
import { Figure, newestTraces, rangeOfTraces, RootCause, Summary } from './IncidentParts';

const AGAIN_MILLIS = 30_000;
/** The page keeps loading for this long after the end, since the fault may return. */
const WATCHED_MILLIS = 15 * 60_000;
/** An alert fires for up to so long. */
const DAY_MILLIS = 24 * 3_600_000;

/** The whole incident. The query that listed it applies only if it does not stand out among all traces. */
async function incidentWithId(id: string, filter: string, signal: AbortSignal): Promise<Incidents> {
  const ask = (q: string) =>
    askDiagnosis<Incidents>(
      `api/incidents/${encodeURIComponent(id)}`,
      { q, attributes: 'false', chart: 'true' },
      signal,
    );
  try {
    return await ask('');
  } catch (failure) {
    if (!filter || !(failure instanceof ApiError) || failure.status !== 404) {
      throw failure;
    }
    const found = await ask(filter);
    return { ...found, incidents: found.incidents.map((one) => ({ ...one, filter })) };
  }
}

function causeOf(id: string): string | undefined {
  return id.split('-').at(-1);
}

function isWatched({ ongoing, endUnixMs }: Incident): boolean {
  return ongoing || Date.now() - endUnixMs < WATCHED_MILLIS;
}

/** One incident: its figure up to now, its root cause, and its traces. An alert's link leads here. */
export function IncidentPage({ view }: { view: View }) {
  const { value, failure, updatedAt } = useAnswer(
    (signal) => incidentWithId(view.incident!, stagesOf(view.q ?? '').spans, signal),
    [],
    {
      key: ['incident', view.incident, view.q],
      every: (known) => Boolean(known?.incidents.some(isWatched)) && AGAIN_MILLIS,
    },
  );
  const incident = value?.incidents[0];
  useEffect(() => {
    if (incident) {
      document.title = `${visible(titleOf(incident))} – tempo`;
    }
  }, [incident]);
  if (!incident) {
    return failure === undefined ? <Loading text="Looking for the incident …" /> : <Problem failure={failure} />;
  }
  const { cause, example, service } = incident;
  const range = rangeOfIncident(incident, incident.chart!.startUnixMs / 1000);
  const during = { start: String(range.start), end: String(range.end) };
  // A link to one of many equal calls would unfold them all.
  const span = incident.kind === 'more_calls' ? undefined : example?.spanID;
  return (
    <article class="incident-page">
      <header>
        <Summary incident={incident}>
          {!incident.ongoing && Date.now() - incident.endUnixMs < DAY_MILLIS && (
            <Recurrence incident={incident} view={view} />
          )}
        </Summary>
        <p class="hint">
          {service && (
            <>
              <a
                href={serviceLink(service, incident.ongoing ? { since: view.since } : during)}
              >{`Service ${visible(service)}`}</a>
              {' · '}
            </>
          )}
          <a href={changesLink(incident, during)}>What changed</a>
          {!cause && example && (
            <>
              {' · '}
              <a href={linkTo({ p: 'trace', id: example.traceID, span })}>An example</a>
            </>
          )}
        </p>
        <DownloadReport incident={incident} range={range} warnings={value.warnings} />
      </header>
      {failure !== undefined && <Problem failure={failure} part={`Not refreshed since ${time(updatedAt!)}`} />}
      {causeOf(incident.id) !== causeOf(view.incident!) && (
        <p class="hint successor">The incident of your link has become a part of this one.</p>
      )}
      <Warnings texts={value.warnings} />
      <Figure incident={incident} />
      <RootCause incident={incident} range={range} />
      <Traces incident={incident} during={range} />
    </article>
  );
}

function DownloadReport({ incident, range, warnings }: { incident: Incident; range: Range; warnings: string[] }) {
  const [clicks, setClicks] = useState(0);
  const {
    value: examples,
    running,
    failure,
  } = useAnswer(
    async (signal) => clicks > 0 && (await import('./Report')).saveReport(incident, range, warnings, signal),
    [clicks],
  );
  const isRunning = running && clicks > 0;
  return (
    <>
      <button type="button" class="download-report" disabled={isRunning} onClick={() => setClicks(clicks + 1)}>
        {isRunning ? 'Preparing the report …' : 'Download report'}
      </button>
      {failure !== undefined && <Problem failure={failure} part="No report" />}
      {!running && examples && examples.length > 0 && <PinOffer ids={examples} incident={incident} />}
    </>
  );
}

/** The report links to its example traces, and only pins keep these links working. */
function PinOffer({ ids, incident }: { ids: string[]; incident: Incident }) {
  const [isPinned, setPinned] = useState(false);
  const examples = count(ids.length, 'example trace');
  return (
    <div class="hint pin-offer">
      {isPinned ? (
        <a href={linkTo({ p: 'pins' })}>{`${examples} pinned`}</a>
      ) : (
        <>
          {`The report links to ${examples}, which retention will delete. `}
          <PinButton
            ids={ids}
            label="Pin the examples"
            note={`Incident ${incident.id}`}
            onDone={() => setPinned(true)}
          />
        </>
      )}
    </div>
  );
}
/** The link of an alert leads to the occurrence that paged. That one may have ended while the fault keeps returning. */
function Recurrence({ incident, view }: { incident: Incident; view: View }) {
  const { value } = useAnswer(
    (signal) => {
      const end = Math.ceil(Date.now() / 1000);
      return incidentsOf(incident.filter ?? '', { start: end - WATCHED_MILLIS / 1000, end }, signal);
    },
    [incident],
    { inBackground: true },
  );

  const latest = value?.incidents.find(
    (one) => causeOf(one.id) === causeOf(incident.id) && one.startUnixMs > incident.endUnixMs,
  );
  return latest ? (
    <p class="recurrence">
      <b class="wrongs">This fault has returned:</b>{' '}
      <a href={addressOf({ ...view, incident: latest.id })}>{periodOf(latest)}</a>
    </p>
  ) : null;
}

function Traces({ incident, during }: { incident: Incident; during: Range }) {
  const isSilence = incident.kind === 'fewer_calls';
  const range = rangeOfTraces(incident, during);
  const search = { q: incident.affectedQuery, start: String(range.start), end: String(range.end) };
  const { value: found, failure } = useAnswer(
    (signal) => newestTraces(incident, during, signal),
    [range.start, range.end],
    { key: ['traces', incident.id, search.q], inBackground: true },
  );
  const limits = useBannerForMessage(found?.message);
  return (
    <section class="own-traces">
      <h3>
        {isSilence ? 'The last traces' : 'Its newest traces'}{' '}
        <small class="hint">
          <a href={linkTo(search)}>Search all</a>
        </small>
      </h3>
      {failure !== undefined && <Problem failure={failure} />}
      {!found && failure === undefined && <Loading text="Searching …" />}
      {limits && <p class="hint">{visible(`The list is partial: ${limits}.`)}</p>}
      {found && <Results traces={newestFirst(found.traces ?? [])} view={search} />}
    </section>
  );
}
