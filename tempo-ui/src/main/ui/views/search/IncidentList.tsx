import { useEffect, useMemo, useState } from 'preact/hooks';

import { askJson } from '../../api/client';
import type { Incident, Incidents } from '../../api/incidents';
import { visible } from '../../api/values';
import { count, shortened, time } from '../../parts/format';
import { comparing, openedIn, periodOf } from '../../parts/incidents';
import { later } from '../../parts/later';
import { Loading, Problem, Warnings } from '../../parts/Parts';
import { useAnswer, type Answer } from '../../state/answer';
import { rangeOf } from '../../state/range';
import { addressOf, change, linkTo, type View } from '../../state/url';

const ErrorDetails = later(() => import('../errors/ErrorDetails').then((view) => view.ErrorDetails));

const AT_FIRST = 3;

/** A link to an incident shows so many seconds around it. */
const MARGIN = 900;

function changesLink(incident: Incident, { since, start, end }: View): string {
  return linkTo({ p: 'changes', since, start, end, ...comparing(incident) });
}

/** The incidents of a range. One with an error opens its group on the same page; the others lead to *Changes*. */
export function IncidentList({
  answer: { value, failure, running },
  view,
}: {
  answer: Answer<Incidents | undefined>;
  view: View;
}) {
  const [all, setAll] = useState(false);
  const { incidents = [], warnings = [] } = value ?? {};
  const opened = openedIn(view, incidents);
  const shown = incidents.filter((one, i) => all || i < AT_FIRST || one === opened);
  return (
    <>
      {incidents.length === 0 && failure === undefined && (
        <p class={running ? 'hint older' : 'hint'}>
          {running ? 'Looking for incidents …' : 'No incidents in this time'}
        </p>
      )}
      {shown.map((incident) => {
        const { cause, ongoing } = incident;
        const isOpen = incident === opened;
        const look = ongoing ? 'incident' : 'incident ended';
        return cause ? (
          <button
            type="button"
            class={look}
            aria-expanded={isOpen}
            onClick={() => change({ group: undefined, opened: isOpen ? undefined : incident.id }, true)}
          >
            <Lines incident={incident} />
          </button>
        ) : (
          <a class={look} aria-current={isOpen} href={changesLink(incident, view)}>
            <Lines incident={incident} />
          </a>
        );
      })}
      {incidents.length > shown.length && (
        <button
          type="button"
          class="quiet"
          onClick={() => setAll(true)}
        >{`Show ${count(incidents.length - shown.length, 'more incident')}`}</button>
      )}
      <Warnings texts={warnings} />
      {failure !== undefined && <Problem failure={failure} part="Not checked for incidents" />}
    </>
  );
}

function Lines({ incident }: { incident: Incident }) {
  const { harm, figure, cause, release, startUnixMs } = incident;
  const facts = [periodOf(incident), release && `release ${release.version}`];
  // The server does not know the reader's time zone.
  const title = incident.title.replace(/(?<= since )[\d:]+ UTC$/, time(startUnixMs));
  const message = cause && !title.endsWith('”') && shortened(cause.message, 60);
  return (
    <>
      <b>{visible(title)}</b> <small>{visible(facts.filter(Boolean).join(' · '))}</small>
      <span>{visible([harm, figure, message].filter(Boolean).join(' · '))}</span>
    </>
  );
}

async function incidentWithId(id: string, signal: AbortSignal): Promise<Incident> {
  const found: Incidents = await askJson(`api/incidents/${encodeURIComponent(id)}`, { attributes: 'false' }, signal);
  return found.incidents[0]!;
}

/** Leads from the id of an incident to the first page at its time, with the incident opened. */
export function LinkedIncident({ view }: { view: View }) {
  const { value, failure } = useAnswer(
    (signal) => incidentWithId(view.incident!, signal),
    [view.incident, view.tenant],
  );
  useEffect(() => {
    if (value) {
      const end = Math.min(Math.ceil(value.endUnixMs / 1000) + MARGIN, Math.floor(Date.now() / 1000));
      const start = Math.floor(value.startUnixMs / 1000) - MARGIN;
      change({ incident: undefined, start: String(start), end: String(end), opened: value.id }, true);
    }
  }, [value]);
  return failure === undefined ? <Loading text="Looking for the incident …" /> : <Problem failure={failure} />;
}

/** The incident that the user has opened, if it is among these. */
export function OpenIncident({ incidents, view }: { incidents: Incident[]; view: View }) {
  const incident = openedIn(view, incidents);
  return incident ? <Details incident={incident} view={view} /> : null;
}

/** The details of an incident. Those of an error are its group in the time of the incident. */
function Details({ incident, view }: { incident: Incident; view: View }) {
  const pageStart = useMemo(() => rangeOf(view).start, [view.since, view.start, view.end]);
  // What fails from its first call on has no errors before. Its span counts where it starts, which may be much earlier.
  const start = Math.min(Math.floor(incident.startUnixMs / 1000), incident.kind === 'failing' ? pageStart : Infinity);
  // A range includes its last second.
  const range = { start, end: Math.max(start + 1, Math.ceil(incident.endUnixMs / 1000) - 1) };
  const { cause, example } = incident;
  const during = { start: String(range.start), end: String(range.end) };
  return (
    <section class="open-incident" aria-label="The details of the incident">
      {cause ? (
        <ErrorDetails
          key={cause.group + range.start}
          id={cause.group}
          example={example ?? undefined}
          query=""
          range={range}
          view={during}
        />
      ) : (
        <p class="verdict">{visible(incident.text)}</p>
      )}
      <p class="hint">
        {incident.consequences.map((text) => `${visible(text)} · `)}
        {!cause && example && (
          <>
            <a href={linkTo({ p: 'trace', id: example.traceID, span: example.spanID })}>An example</a>
            {' · '}
          </>
        )}
        <a href={changesLink(incident, view)}>What changed</a>
        {' · '}
        <a href={addressOf({ incident: incident.id })}>Link to this incident</a>
      </p>
    </section>
  );
}
