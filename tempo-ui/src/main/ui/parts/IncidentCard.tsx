import type { Incident, Incidents } from '../api/incidents';
import { visible } from '../api/values';
import type { View } from '../state/url';
import { duration, time } from './format';
import { incidentLink, periodOf, STEP } from './incidents';

/** The server does not know the reader's time zone. */
export function titleOf({ title, startUnixMs }: Incident): string {
  return title.replace(/(?<= since )[\d:]+ UTC$/, time(startUnixMs));
}

/** The title of an incident, with the statement of an N+1 query in monospace. */
export function Title({ incident }: { incident: Incident }) {
  const [, words = titleOf(incident), statement] = /^(.* N\+1 query: )(.*)$/.exec(incident.title) ?? [];
  return (
    <>
      {visible(words)}
      {statement && <code>{visible(statement)}</code>}
    </>
  );
}

/** The server's figure of an incident of errors does not say what it measures. */
export function figureOf({ kind, figure }: Incident): string {
  return kind === 'errors' || kind === 'failing' ? `error rate ${figure}` : figure;
}

export function factsOf(incident: Incident): string[] {
  const { release, occurrences, firstStartUnixMs } = incident;
  return [
    periodOf(incident),
    occurrences > 1 ? `${occurrences} times since ${time(firstStartUnixMs)}` : '',
    release ? `release ${release.version}` : '',
  ].filter(Boolean);
}

const AFTER_FIRST_FIGURE = /(, |(?<=%) of ).*/s;

/** An incident in two lines, as a link to its page. */
export function IncidentCard({ incident, view }: { incident: Incident; view: View }) {
  const { text, severity } = incident;
  const isOver = !incident.ongoing && !incident.withoutTraffic;

  return (
    <a
      class={`incident ${severity}${isOver ? ' ended' : ''}`}
      href={incidentLink(incident, view)}
      title={visible(text)}
    >
      <small class={`severity ${severity}`}>{severity}</small>{' '}
      <b>
        <Title incident={incident} />
      </b>
      <p>
        <span>{visible(figureOf(incident).replace(AFTER_FIRST_FIGURE, ''))}</span>
        <small class="when">{periodOf(incident)}</small>
      </p>
    </a>
  );
}

/** Says why the incidents of a long range have other figures than those of a short one. */
export function CoarseIncidents({ found }: { found: Incidents | undefined }) {
  return found?.incidents.length && found.stepMs > 1000 * STEP ? (
    <p class="hint">{`Counted in steps of ${duration(1e6 * found.stepMs)}, which dilutes error rates. Ranges of up to 6 h are exact.`}</p>
  ) : null;
}
