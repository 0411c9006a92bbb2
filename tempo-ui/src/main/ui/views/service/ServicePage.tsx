import { useEffect } from 'preact/hooks';

import { incidentsOf } from '../../api/incidents';
import { useMeasurable } from '../../api/server';
import { visible } from '../../api/values';
import { ClockNote } from '../../parts/ClockNote';
import { shortened } from '../../parts/format';
import { CoarseIncidents, IncidentCard } from '../../parts/IncidentCard';
import { Loading, OnlyTheLast, Problem, Service, Warnings } from '../../parts/Parts';
import { serviceCondition } from '../../parts/services';
import { Working } from '../../parts/Working';
import { narrowed, splitExclusion } from '../../query/conditions';
import { RangeField } from '../../query/RangeField';
import { stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import { useNotes } from '../../state/partial';
import type { Range } from '../../state/range';
import { change, linkTo, useView, type View } from '../../state/url';
import { Measures } from '../explore/Measures';
import { Neighbours } from './Neighbours';
import { TopErrors } from './TopErrors';

/** One service: its incidents, requests, operations, errors, callers and dependencies. */
export function ServicePage() {
  const view = useView();
  const { service = '', since, start, end } = view;
  const { range, only } = useMeasurable(view, 0);
  const query = stagesOf(view.q ?? '').spans;
  const spans = narrowed(query, serviceCondition(service));
  const { excluded, rest } = splitExclusion(query);
  const filter = excluded ? `${rest} without ${excluded}`.trim() : query;
  const notes = useNotes([spans, since, start, end, view.tenant]);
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
        <div key={service}>
          <OpenIncidents service={service} query={query} range={range} view={view} />
          <Measures view={{ ...view, q: spans }} range={range} />
          <TopErrors service={service} spans={spans} range={range} view={view} />
          <Neighbours service={service} spans={spans} range={range} view={view} />
        </div>
      ) : (
        <Loading text="Counting …" />
      )}
    </>
  );
}

/** They are looked for in all traces of the query, so that they have the same figures as on the other pages. */
function OpenIncidents({ service, query, range, view }: { service: string; query: string; range: Range; view: View }) {
  const { value, failure } = useAnswer(
    (signal) => incidentsOf(query, range, signal, { quick: true }),
    [query, range, view.tenant],
    { inBackground: true },
  );
  const own = value?.incidents.filter((incident) => incident.service === service) ?? [];
  const open = own.filter(({ ongoing }) => ongoing);
  const others = (value?.incidents.filter(({ ongoing }) => ongoing).length ?? 0) - open.length;
  const rest = [
    own.length > open.length && `${own.length - open.length} ended`,
    others > 0 && `${others} ongoing in other services`,
  ].filter(Boolean);
  return (
    <section class="service-incidents" aria-label="Incidents">
      {open.map((incident) => (
        <IncidentCard incident={incident} view={view} />
      ))}
      {failure !== undefined ? (
        <Problem failure={failure} part="Not checked for incidents" />
      ) : (
        <p class="hint">
          {!value ? 'Looking for incidents …' : open.length === 0 && 'No open incident begins in this service. '}
          {rest.length > 0 && (
            <a href={linkTo({ p: 'incidents', q: view.q, since: view.since, start: view.start, end: view.end })}>
              {`All incidents: ${rest.join(', ')}`}
            </a>
          )}
        </p>
      )}
      {open.length > 0 && <CoarseIncidents found={value} />}
      <Warnings texts={value?.warnings} />
    </section>
  );
}
