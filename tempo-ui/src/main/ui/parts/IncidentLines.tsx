import type { Incident } from '../api/incidents';
import { visible } from '../api/values';
import { shortened, time } from './format';
import { periodOf } from './incidents';

/** The classes of an incident's card. */
export function lookOf({ ongoing, withoutTraffic, severity }: Incident): string {
  return `incident ${severity}${ongoing || withoutTraffic ? '' : ' ended'}`;
}

/** The server does not know the reader's time zone. */
export function titleOf({ title, startUnixMs }: Incident): string {
  return title.replace(/(?<= since )[\d:]+ UTC$/, time(startUnixMs));
}

export function factsOf(incident: Incident): string[] {
  const { release, occurrences, firstStartUnixMs } = incident;
  return [
    periodOf(incident),
    occurrences > 1 ? `${occurrences} times since ${time(firstStartUnixMs)}` : '',
    release ? `release ${release.version}` : '',
  ].filter(Boolean);
}

/** The content of an incident's card. */
export function IncidentLines({ incident }: { incident: Incident }) {
  const { harm, figure, cause, severity } = incident;
  const title = titleOf(incident);
  const message = cause && !title.endsWith('”') && shortened(cause.message, 60);
  return (
    <>
      <b>{visible(title)}</b> <small>{visible([severity, ...factsOf(incident)].join(' · '))}</small>
      <span>{visible([harm, figure, message].filter(Boolean).join(' · '))}</span>
    </>
  );
}
