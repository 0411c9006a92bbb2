import { useMemo, useState } from 'preact/hooks';

import type { Incident, Incidents } from '../../api/incidents';
import { visible } from '../../api/values';
import { simpleName } from '../../parts/Failure';
import { about, amount, count, shortened } from '../../parts/format';
import { comparing, INCIDENT_KINDS, periodOf } from '../../parts/incidents';
import { later } from '../../parts/later';
import { Problem, Warnings } from '../../parts/Parts';
import { withoutScope } from '../../parts/ShareCard';
import type { Answer } from '../../state/answer';
import { rangeOf } from '../../state/range';
import { change, linkTo, type View } from '../../state/url';

const ErrorDetails = later(() => import('../errors/ErrorDetails').then((view) => view.ErrorDetails));

const AT_FIRST = 3;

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
  return (
    <>
      {incidents.length === 0 && failure === undefined && (
        <p class={running ? 'hint older' : 'hint'}>
          {running ? 'Looking for incidents …' : 'No incidents in this time'}
        </p>
      )}
      {incidents.slice(0, all ? undefined : AT_FIRST).map((incident) => {
        const { cause, ongoing } = incident;
        const isOpen = cause !== null && view.group === cause.group;
        const look = ongoing ? 'incident' : 'incident ended';
        return cause ? (
          <button
            type="button"
            class={look}
            aria-expanded={isOpen}
            onClick={() => change({ group: isOpen ? undefined : cause.group }, true)}
          >
            <Lines incident={incident} />
          </button>
        ) : (
          <a class={look} href={changesLink(incident, view)}>
            <Lines incident={incident} />
          </a>
        );
      })}
      {incidents.length > AT_FIRST && !all && (
        <button
          type="button"
          class="quiet"
          onClick={() => setAll(true)}
        >{`Show ${count(incidents.length - AT_FIRST, 'more incident')}`}</button>
      )}
      <Warnings texts={warnings} />
      {failure !== undefined && <Problem failure={failure} part="Not checked for incidents" />}
    </>
  );
}

function Lines({ incident }: { incident: Incident }) {
  const { kind, operation, shared, cause, requests, estimated, release } = incident;
  const facts = [
    periodOf(incident),
    about(estimated, count(requests, 'request')),
    release && `release ${release.version}`,
  ];
  // A long statement or message would push the figures out of sight.
  const text = incident.text.replace(operation, () => operation.replace(/^(.{40}).{4,}/u, '$1…'));
  const [field] = shared.filter(({ values }) => values[0]?.value !== release?.version);
  const common =
    field && `${withoutScope(field.key)} ${field.values[0]!.value} in ${amount(field.values[0]!.share, 'share')}`;
  const error = cause && (cause.message || simpleName(cause.exceptionType));
  return (
    <>
      <b>{INCIDENT_KINDS[kind]}</b> <small>{visible(facts.filter(Boolean).join(' · '))}</small>
      <span>{visible(error && !text.includes(error) ? `${shortened(error, 60)} · ${text}` : text)}</span>
      {common && <small>{visible(shortened(common, 70))}</small>}
    </>
  );
}

/** The group of errors that an incident's line has opened, in the time of the incident. */
export function OpenIncident({ incident, view }: { incident: Incident; view: View }) {
  const pageStart = useMemo(() => rangeOf(view).start, [view.since, view.start, view.end]);
  // What fails from its first call on has no errors before. Its span counts where it starts, which may be much earlier.
  const start = Math.min(Math.floor(incident.startUnixMs / 1000), incident.kind === 'failing' ? pageStart : Infinity);
  // A range includes its last second.
  const range = { start, end: Math.max(start + 1, Math.ceil(incident.endUnixMs / 1000) - 1) };
  const during = { start: String(range.start), end: String(range.end) };
  return (
    <section class="open-incident" aria-label="The error of the incident">
      <ErrorDetails
        key={view.group}
        id={incident.cause!.group}
        example={incident.example ?? undefined}
        query=""
        range={range}
        view={during}
      />
      <p class="hint">
        {incident.consequences.map((text) => `${visible(text)} · `)}
        <a href={changesLink(incident, view)}>What changed</a>
      </p>
    </section>
  );
}
