import { useEffect, useState } from 'preact/hooks';

import { incidentsOf, type Incident } from '../../api/incidents';
import { settled } from '../../api/settled';
import { AllClear } from '../../parts/AllClear';
import { count } from '../../parts/format';
import { CoarseIncidents, IncidentCard } from '../../parts/IncidentCard';
import { Loading, Warnings } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import { useTicks } from '../../state/clock';
import { rangeOf } from '../../state/range';
import { useView, type View } from '../../state/url';
import { IncidentPage } from './IncidentPage';

/** The incidents of a time range, or the one that the address names. */
export function Incidents() {
  const view = useView();
  const incident = view.incident ?? view.opened;
  return incident ? <IncidentPage key={incident} view={{ ...view, incident }} /> : <AllIncidents view={view} />;
}

function AllIncidents({ view }: { view: View }) {
  const [again, setAgain] = useState(0);
  const answer = useAnswer(
    async (signal) => {
      const [query, range] = [stagesOf(view.q ?? '').spans, await settled(rangeOf(view))];
      return { query, range, ...(await incidentsOf(query, range, signal)) };
    },
    [view.since, view.start, view.end, again, useTicks()],
    { key: ['incidents', view.q] },
  );
  const { value, failure, running } = answer;
  useEffect(() => {
    document.title = 'Incidents – tempo';
  }, []);
  const all = value?.incidents ?? [];
  const minor = all.filter(({ severity }) => severity === 'minor');
  const card = (incident: Incident) => <IncidentCard key={incident.id} incident={incident} view={view} />;
  return (
    <>
      <QueryBar view={view} action="Show" failure={failure} onAgain={() => setAgain((n) => n + 1)} />
      {!value && running && <Loading text="Looking for incidents …" />}
      <Warnings texts={value?.warnings} />
      {all.length > 0 && (
        <div class={running ? 'all-incidents older' : 'all-incidents'}>
          {all.filter((one) => !minor.includes(one)).map(card)}
          {minor.length > 0 && (
            <details open={minor.length === all.length}>
              <summary class="hint">{`${count(minor.length, 'minor incident')}: brief, small, or no worse than the day before`}</summary>
              {minor.map(card)}
            </details>
          )}
          <CoarseIncidents found={value} />
        </div>
      )}
      {value && all.length === 0 && (
        <AllClear
          title="No incidents in this time"
          text="No route has failed, slowed down or fallen silent, compared with the time before."
          query={value.query}
          range={value.range}
          after={answer}
        />
      )}
    </>
  );
}
