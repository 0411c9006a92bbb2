import { useEffect } from 'preact/hooks';

import { incidentsOf, type Incident, type Incidents } from '../../api/incidents';
import { useMeasurable } from '../../api/server';
import { visible } from '../../api/values';
import { ClockNote } from '../../parts/ClockNote';
import { count, shortened } from '../../parts/format';
import { CoarseIncidents, IncidentCard } from '../../parts/IncidentCard';
import { Loading, OnlyTheLast, Problem, Service, Warnings } from '../../parts/Parts';
import { serviceCondition } from '../../parts/services';
import { Working } from '../../parts/Working';
import { narrowed, splitExclusion } from '../../query/conditions';
import { RangeField } from '../../query/RangeField';
import { stagesOf } from '../../query/stages';
import { RangeAnswer, useAnswer, type Answer } from '../../state/answer';
import { useNotes } from '../../state/partial';
import { change, linkTo, useView, type View } from '../../state/url';
import { Measures } from '../explore/Measures';
import { callsOf } from './calls';
import { Neighbours } from './Neighbours';
import type { PartProps } from './part';
import { dependsOn, incidentsAffecting } from './related';
import { TopErrors } from './TopErrors';

/** One service: its incidents, requests, operations, errors, callers and dependencies. */
export function ServicePage() {
  const view = useView();
  const { service = '', since, start, end } = view;
  const measurable = useMeasurable(view, 0);
  const { range, only } = measurable.value ?? {};
  const query = stagesOf(view.q ?? '').spans;
  const spans = narrowed(query, serviceCondition(service));
  const { excluded, rest } = splitExclusion(query);
  const filter = excluded ? `${rest} without ${excluded}`.trim() : query;
  const notes = useNotes();
  useEffect(() => {
    document.title = `${visible(service)} – tempo`;
  }, [service]);
  return (
    <>
      <section class="service-heading">
        <h2>
          <Service name={service || 'unnamed'} />
        </h2>
        {query && (
          <span class="chip" title={visible(query)}>
            <code>{visible(shortened(view.label ?? filter, 60))}</code>
            <button type="button" aria-label="Remove this filter" onClick={() => change({ q: undefined })}>
              ×
            </button>
          </span>
        )}
        <p>
          <a class="quiet" href={linkTo({ q: spans, since, start, end })}>
            Traces
          </a>
          <a class="quiet" href={linkTo({ p: 'changes', q: spans, since, start, end })}>
            What changed
          </a>
        </p>
        <RangeField view={view} />
      </section>
      <Working />
      <ClockNote />
      <OnlyTheLast length={only} />
      <Warnings texts={notes} />
      {range ? (
        <RangeAnswer.Provider value={measurable}>
          <Content key={service} service={service} spans={spans} range={range} view={view} />
        </RangeAnswer.Provider>
      ) : (
        measurable.running && <Loading text="Counting …" />
      )}
    </>
  );
}

function Content(props: PartProps) {
  const { service, spans, range, view } = props;
  const calls = useAnswer((signal) => callsOf(props, signal), [range], { key: ['calls', spans] });
  const query = stagesOf(view.q ?? '').spans;
  // They are looked for in all traces of the query, so that they have the same figures as on the other pages.
  const found = useAnswer((signal) => incidentsOf(query, range, signal, { quick: true }), [range], {
    key: ['incidents', service, query],
    inBackground: true,
    deferred: true,
  });
  const graph = calls.value ?? { nodes: [], edges: [] };
  const incidents = incidentsAffecting(service, graph, found.value?.incidents ?? []);
  return (
    <div>
      <Affecting found={found} incidents={incidents} isLoading={!calls.value && calls.running} view={view} />
      <Measures view={{ ...view, q: spans }} range={range} incidents={incidents} isMarked={dependsOn(service, graph)} />
      <TopErrors {...props} />
      <Neighbours {...props} calls={calls} />
    </div>
  );
}

const MOST_INCIDENTS = 3;

interface AffectingProps {
  found: Answer<Incidents>;
  /** Those of the service and its dependencies. */
  incidents: Incident[];
  /** Whether the dependencies are not known yet. */
  isLoading: boolean;
  view: View;
}

function Affecting({ found: { value, failure }, incidents, isLoading, view }: AffectingProps) {
  const isMinor = ({ severity, ongoing }: Incident) => Number(severity === 'minor' && !ongoing);
  const shown = [...incidents].sort((a, b) => isMinor(a) - isMinor(b)).slice(0, MOST_INCIDENTS);
  const all = value?.incidents.length ?? 0;
  return (
    <section class="service-incidents" aria-label="Incidents">
      {shown.map((incident) => (
        <IncidentCard incident={incident} view={view} />
      ))}
      {failure !== undefined ? (
        <Problem failure={failure} part="Not checked for incidents" />
      ) : (
        <p class="hint">
          {!value || isLoading
            ? 'Looking for incidents …'
            : shown.length === 0 && 'No incident affects this service in this time. '}
          {all > shown.length && (
            <a href={linkTo({ p: 'incidents', q: view.q, since: view.since, start: view.start, end: view.end })}>
              {`${count(all, 'incident')} in all services`}
            </a>
          )}
        </p>
      )}
      {shown.length > 0 && <CoarseIncidents found={value} />}
      <Warnings texts={value?.warnings} />
    </section>
  );
}
