// An incident as a file for a post-mortem, which outlives its traces.

import type { Diagnosis } from '../../api/cause';
import type { Incident } from '../../api/incidents';
import { requestOf, type FoundTrace } from '../../api/search';
import { visible } from '../../api/values';
import { Failure, outcomeLabel } from '../../parts/Failure';
import { saveFile } from '../../parts/file';
import { count, duration, zoneName } from '../../parts/format';
import { titleOf } from '../../parts/IncidentCard';
import { Warnings } from '../../parts/Parts';
import type { Range } from '../../state/range';
import { addressOf } from '../../state/url';
import type { Annotations } from '../../trace/annotations';
import { frameworkSpansIn } from '../../trace/framework';
import { errorsIn } from '../../trace/model';
import { OpenTrace } from '../../trace/openTrace';
import { foldingOf, rowsOf } from '../../trace/rows';
import { windowOfWhole } from '../../trace/timeAxis';
import { notesOn } from '../trace/TraceView';
import { Waterfall } from '../trace/Waterfall';
import { Figure, newestTraces, RootCause, Summary } from './IncidentParts';
import { staticPage } from './staticPage';

const EXAMPLES = 3;
/** About five printed pages. */
const MOST_ROWS = 150;

interface Example {
  open: OpenTrace;
  diagnosis: Diagnosis;
  annotations: Annotations | undefined;
}

/** Downloads the report of an incident that has its chart, and resolves to the ids of its example traces. Rejects if a part of it cannot be loaded. */
export async function saveReport(
  incident: Incident,
  range: Range,
  warnings: string[],
  signal: AbortSignal,
): Promise<string[]> {
  const { traces = [], message } = await newestTraces(incident, range, signal);
  const read = await Promise.all(exampleIds(incident, traces).map((id) => exampleOf(id, signal)));
  const examples = read.filter(({ open }) => open.trace.count > 0);
  const end = incident.ongoing ? 'still ongoing' : `until ${utc(incident.endUnixMs)}`;
  const page = await staticPage(
    visible(titleOf(incident)),
    <article class="incident-page report">
      <header>
        <h1 class="hint">
          <a href={addressOf({ incident: incident.id, q: incident.filter })}>{`Incident ${incident.id}`}</a>
        </h1>
        <Summary incident={incident}>
          <p class="hint">{`From ${utc(incident.startUnixMs)}, ${end}. Saved ${utc(Date.now())}. Time zone of the other times: ${zoneName()}.`}</p>
        </Summary>
      </header>
      <Warnings texts={message ? [...warnings, message] : warnings} />
      <Figure incident={incident} />
      {incident.cause && <h3>Root cause and impact</h3>}
      <RootCause incident={incident} range={range} />
      {examples.length === 0 && <Warnings texts={['No trace of this incident was found.']} />}
      {examples.map((example) => (
        <ExampleTrace {...example} />
      ))}
    </article>,
    signal,
  );
  saveFile(page, `incident-${incident.id}.html`);
  return examples.map(({ open }) => open.id);
}

function utc(millis: number): string {
  return `${new Date(millis).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** The incident's own example, then one trace of each route, then any others. */
function exampleIds({ example }: Incident, traces: FoundTrace[]): string[] {
  const byRoute = new Map(traces.map((trace) => [requestOf(trace).name, trace]));
  const all = [...(example ? [example] : []), ...byRoute.values(), ...traces];
  return [...new Set(all.map(({ traceID }) => traceID.padStart(32, '0')))].slice(0, EXAMPLES);
}

async function exampleOf(id: string, signal: AbortSignal): Promise<Example> {
  const open = await (await OpenTrace.read(id, signal)).refined(signal, false);
  return open.trace.count === 0
    ? { open, diagnosis: {}, annotations: undefined }
    : { open, diagnosis: await open.diagnosis(signal), annotations: await open.annotations() };
}

function ExampleTrace({ open, diagnosis, annotations }: Example) {
  const { trace } = open;
  const [errors, folding, framework] = [errorsIn(trace), foldingOf(trace, undefined), frameworkSpansIn(trace)];
  const notes = notesOn(open, trace.partial);
  let rows = rowsOf(trace, folding, undefined, -1, framework);
  if (rows.place.length > MOST_ROWS && errors.length > 0) {
    rows = rowsOf(trace, folding, errors, -1, framework);
    notes.push('Only the failed spans and their callers are shown.');
  }
  if (rows.place.length > MOST_ROWS) {
    notes.push(
      `Only the first ${MOST_ROWS} of ${count(rows.place.length, 'row')} are shown. The command tempo export saves the whole trace.`,
    );
    rows = { ...rows, place: rows.place.slice(0, MOST_ROWS) };
  }
  return (
    <section class="example-trace">
      <h3>
        Example trace{' '}
        <small class="hint">
          <a href={addressOf({ p: 'trace', id: open.id })}>{open.id}</a>
          {` · ${duration(trace.duration)} · ${count(trace.count - trace.absent, 'span')}`}
        </small>
      </h3>
      {diagnosis.cause && (
        <p class="cause">
          <Failure origin={diagnosis.cause} label={outcomeLabel(diagnosis)} />
        </p>
      )}
      <Warnings texts={notes} />
      <div class="spans">
        <Waterfall
          trace={trace}
          rows={rows}
          folding={folding}
          window={windowOfWhole(trace)}
          selected={-1}
          matches={[]}
          errors={errors}
          annotations={annotations}
          path
          inView={{ current: null }}
          onSelect={() => {}}
          onTurn={() => {}}
        />
      </div>
    </section>
  );
}
