import { useMemo, useState } from 'preact/hooks';

import type { Incident, Incidents } from '../../api/incidents';
import { visible } from '../../api/values';
import { count } from '../../parts/format';
import { IncidentLines, lookOf } from '../../parts/IncidentLines';
import { changesLink, openedIn, rangeOfIncident } from '../../parts/incidents';
import { later } from '../../parts/later';
import { Problem, Warnings } from '../../parts/Parts';
import type { Answer } from '../../state/answer';
import { rangeOf } from '../../state/range';
import { addressOf, change, linkTo, type View } from '../../state/url';

const ErrorDetails = later(() => import('../errors/ErrorDetails').then((view) => view.ErrorDetails));

const AT_FIRST = 3;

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
  const isMinor = ({ severity }: Incident) => Number(severity === 'minor');
  const shown = [...incidents]
    .sort((a, b) => isMinor(a) - isMinor(b))
    .filter((one, i) => all || i < AT_FIRST || one === opened);
  return (
    <>
      {incidents.length === 0 && failure === undefined && (
        <p class={running ? 'hint older' : 'hint'}>
          {running ? 'Looking for incidents …' : 'No incidents in this time'}
        </p>
      )}
      {shown.map((incident) => {
        const { cause } = incident;
        const isOpen = incident === opened;
        const look = lookOf(incident);
        return cause ? (
          <button
            type="button"
            class={look}
            aria-expanded={isOpen}
            onClick={() => change({ group: undefined, opened: isOpen ? undefined : incident.id }, true)}
          >
            <IncidentLines incident={incident} />
          </button>
        ) : (
          <a class={look} aria-current={isOpen} href={changesLink(incident, view)}>
            <IncidentLines incident={incident} />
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

/** The incident that the user has opened, if it is among these. */
export function OpenIncident({ incidents, view }: { incidents: Incident[]; view: View }) {
  const incident = openedIn(view, incidents);
  return incident ? <Details incident={incident} view={view} /> : null;
}

/** The details of an incident. Those of an error are its group in the time of the incident. */
function Details({ incident, view }: { incident: Incident; view: View }) {
  const pageStart = useMemo(() => rangeOf(view).start, [view.since, view.start, view.end]);
  const range = rangeOfIncident(incident, pageStart);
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
        <a href={addressOf({ incident: incident.id })}>Its chart and traces</a>
      </p>
    </section>
  );
}
