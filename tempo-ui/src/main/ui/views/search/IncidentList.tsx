import { useState } from 'preact/hooks';

import type { Incident, Incidents } from '../../api/incidents';
import { count } from '../../parts/format';
import { CoarseIncidents, IncidentCard } from '../../parts/IncidentCard';
import { Problem, Warnings } from '../../parts/Parts';
import type { Answer } from '../../state/answer';
import type { View } from '../../state/url';

const AT_FIRST = 3;

/** The incidents of a range, minor ones last. */
export function IncidentList({
  answer: { value, failure, running },
  view,
}: {
  answer: Answer<Incidents | undefined>;
  view: View;
}) {
  const [all, setAll] = useState(false);
  const { incidents = [], warnings = [] } = value ?? {};
  const isMinor = ({ severity }: Incident) => Number(severity === 'minor');
  const shown = [...incidents].sort((a, b) => isMinor(a) - isMinor(b)).slice(0, all ? undefined : AT_FIRST);
  return (
    <>
      {incidents.length === 0 && failure === undefined && (
        <p class={running ? 'hint older' : 'hint'}>
          {running ? 'Looking for incidents …' : 'No incidents in this time'}
        </p>
      )}
      {shown.map((incident) => (
        <IncidentCard incident={incident} view={view} />
      ))}
      {incidents.length > shown.length && (
        <button
          type="button"
          class="quiet"
          onClick={() => setAll(true)}
        >{`Show ${count(incidents.length - shown.length, 'more incident')}`}</button>
      )}
      <CoarseIncidents found={value} />
      <Warnings texts={warnings} />
      {failure !== undefined && <Problem failure={failure} part="Not checked for incidents" />}
    </>
  );
}
