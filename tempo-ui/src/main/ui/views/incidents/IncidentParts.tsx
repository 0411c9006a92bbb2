// What the page of an incident and its report both show.

import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';

import type { Incident, IncidentChart } from '../../api/incidents';
import type { Unit } from '../../api/metrics';
import { search, type SearchAnswer } from '../../api/search';
import { visible } from '../../api/values';
import { Chart } from '../../parts/Chart';
import { about, count } from '../../parts/format';
import { factsOf, figureOf, Title } from '../../parts/IncidentCard';
import type { Range } from '../../state/range';
import { show, type View } from '../../state/url';
import { ErrorDetails } from '../errors/ErrorDetails';
import { Callers } from '../errors/WhoIsHit';
import { withKnown } from '../search/useSearch';

const TRACES = 20;
/** The server lists so many. */
const ROUTES = 5;
/** A silence has no traces of its own, so those of so many seconds before it are listed. */
const BEFORE_SILENCE = 900;

const UNITS: Record<IncidentChart['unit'], [Unit, factor: number]> = {
  share: ['share', 1],
  ms: ['seconds', 0.001],
  calls: ['count', 1],
  perMinute: ['count', 1],
};

/** The title, times and impact of an incident. `children` follow the times. */
export function Summary({ incident, children }: { incident: Incident; children: ComponentChildren }) {
  return (
    <>
      <h2>
        <small class={`severity ${incident.severity}`}>{incident.severity}</small> <Title incident={incident} />
      </h2>
      <p class="hint">{visible(factsOf(incident).join(' · '))}</p>
      {children}
      {incident.filter && (
        <p class="note">
          This incident stands out only in the traces of <code>{visible(incident.filter)}</code>, and counts only these.
        </p>
      )}
      <p>{visible(`${incident.harm} · ${figureOf(incident)}`)}</p>
      {incident.consequences.map((text) => (
        <p class="hint">{visible(text)}</p>
      ))}
    </>
  );
}

export function Figure({ incident: { chart, cause, affectedQuery, service, release } }: { incident: Incident }) {
  const { title, startUnixMs, stepMs, values } = chart!;
  const [unit, factor] = UNITS[chart!.unit];
  const range = useMemo(
    () => ({ start: startUnixMs / 1000, end: (startUnixMs + values.length * stepMs) / 1000 }),
    [chart],
  );
  const samples = values.flatMap((value, i) =>
    value === null ? [] : [{ timestampMs: String(startUnixMs + (i + 1) * stepMs), value: value * factor }],
  );
  return (
    <Chart
      series={[{ samples }]}
      range={range}
      unit={unit}
      title={visible(title)}
      bad={cause !== null}
      height={160}
      releases={release ? [{ ...release, service, at: release.startUnixMs / 1000 }] : []}
      onZoom={({ start, end }) => show({ q: affectedQuery, start: String(start), end: String(end) })}
    />
  );
}

export function RootCause({ incident, range }: { incident: Incident; range: Range }) {
  const { cause, example, filter, environment, title, affectedQuery } = incident;
  // The groups also have errors of other traces, and of other environments if the title names one.
  const query = filter || title.startsWith(`[${environment}]`) ? affectedQuery : '';
  const during = { start: String(range.start), end: String(range.end) };
  return !cause ? (
    <SlowCallers incident={incident} during={during} />
  ) : (
    <section class="open-incident" aria-label="Root cause">
      <ErrorDetails id={cause.groups.join()} example={example ?? undefined} query={query} range={range} view={during} />
    </section>
  );
}

function SlowCallers({ incident, during }: { incident: Incident; during: View }) {
  const { routes, requests, estimated, affectedQuery: q } = incident;
  const unlisted = routes.reduce((rest, route) => rest - route.requests, requests);
  const notes =
    routes.length >= ROUTES && unlisted > 0
      ? [`without ${about(estimated, count(unlisted, 'request'))} of other operations`]
      : [];
  return routes.length < 2 ? null : (
    <section class="open-incident impact" aria-label="Who is affected">
      <div class="differences">
        <Callers roots={routes} requests={requests} spans={{ ...during, q, label: 'Slow requests' }} notes={notes} />
      </div>
    </section>
  );
}

export function rangeOfTraces({ kind }: Incident, during: Range): Range {
  return kind === 'fewer_calls' ? { start: during.start - BEFORE_SILENCE, end: during.end } : during;
}

export async function newestTraces(incident: Incident, during: Range, signal: AbortSignal): Promise<SearchAnswer> {
  const query = withKnown(`${incident.affectedQuery} with (most_recent=true)`);
  let last: SearchAnswer = {};
  for await (const soFar of search({ query, range: rangeOfTraces(incident, during), limit: TRACES }, signal)) {
    last = soFar;
  }
  return last;
}
