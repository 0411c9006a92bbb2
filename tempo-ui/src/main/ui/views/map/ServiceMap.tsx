import { useEffect, useMemo, useState } from 'preact/hooks';

import { incidentsOf, type Incident } from '../../api/incidents';
import { mapOf, type Graph } from '../../api/map';
import { useMeasurable } from '../../api/server';
import { visible } from '../../api/values';
import { count } from '../../parts/format';
import { Loading, OnlyTheLast, Problem, Warnings } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { selecting } from '../../query/spanFilters';
import { stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import { change, linkTo, useView, type View } from '../../state/url';
import { Figures, Name } from './CallCells';
import { draw, failingAlone } from './drawing';
import { nodeLink } from './links';
import { MapPicture } from './MapPicture';

/** The table begins with so many rows, and all that have failures. */
const ROWS_AT_FIRST = 300;
const MOST_NAMED = 3;

/** The calls between services with their number, failures and duration, as a picture and as a table. */
export function ServiceMap() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const after = useMeasurable(view, again);
  const { range, only } = after.value ?? {};
  const { value, failure, running } = useAnswer<Graph | undefined>(
    async (signal) => range && mapOf(selecting(view.q ?? ''), range, signal),
    [range],
    { key: ['map', view.q], after },
  );
  const found = useAnswer(
    async (signal) => range && incidentsOf(stagesOf(view.q ?? '').spans, range, signal, { quick: true }),
    [range],
    { key: ['incidents', view.q], after, inBackground: true, deferred: true },
  );
  const ongoing = found.value?.incidents.filter(({ ongoing }) => ongoing) ?? [];
  useEffect(() => {
    document.title = 'Map – tempo';
  }, []);
  return (
    <>
      <QueryBar view={view} action="Show" onAgain={() => setAgain((n) => n + 1)} />
      <OnlyTheLast length={only} />
      {failure !== undefined && <Problem failure={failure} />}
      {!value && running && <Loading text="Counting the calls …" />}
      {value && found.failure !== undefined && <Problem failure={found.failure} part="Not checked for incidents" />}
      <Warnings texts={value?.warnings} />
      {value && value.nodes.length > 0 && (
        <div class={running ? 'older' : ''}>
          <Connections key={view.focus} graph={value} incidents={ongoing} view={view} />
        </div>
      )}
      {value?.nodes.length === 0 && !running && failure === undefined && (
        <div class="nothing">
          <h1>No calls in this time</h1>
          <p>The map shows services and databases of the traces that match.</p>
        </div>
      )}
    </>
  );
}

/** The whole graph, or the neighbours of the node in the view's `focus`. */
function Connections({ graph, incidents, view }: { graph: Graph; incidents: Incident[]; view: View }) {
  const [all, setAll] = useState(false);
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]));
  const focus = nodes.get(view.focus ?? '');
  const edges = graph.edges.filter(({ from, to }) => !focus || from === focus.id || to === focus.id);
  const ends = new Set(edges.flatMap(({ from, to }) => [from, to]));
  const wanted = graph.nodes.filter((node) => !focus || node === focus || ends.has(node.id));
  const drawing = useMemo(() => draw(wanted, edges, all), [graph, focus, all]);
  const failing = edges.filter(({ failed }) => failed > 0);
  const alone = failingAlone(wanted, graph.edges).map(({ name }) => visible(name) || 'unnamed');
  const undrawn = failing.filter((edge) => !drawing.lines.has(edge)).length;
  const isPart = drawing.lines.size < edges.length || drawing.boxes.size < wanted.length;
  const rows = all ? edges : edges.slice(0, Math.max(ROWS_AT_FIRST, failing.length));
  return (
    <>
      <div class="summary">
        <p role="status">
          <b>{count(edges.length, 'connection')}</b>
          {failing.length > 0 && (
            <span class="wrongs">{` · ${failing.length.toLocaleString('en')} with failures`}</span>
          )}
          {isPart &&
            ` · ${drawing.lines.size} are drawn, ${undrawn > 0 ? `and ${undrawn} with failures are only in the table` : 'the failing paths and the busiest'}`}
          {alone.length > 0 && (
            <span class="wrongs" title="Their requests fail, but no call on the map does">
              {` · errors within ${alone.length > MOST_NAMED ? count(alone.length, 'service') : alone.join(', ')}`}
            </span>
          )}
          {incidents.length > 0 && (
            <>
              {' · '}
              <a class="wrongs" href={linkTo({ ...view, p: 'incidents', focus: undefined })}>
                {count(incidents.length, 'ongoing incident')}
              </a>
            </>
          )}
        </p>
        {isPart && (
          <button type="button" class="quiet" onClick={() => setAll(true)}>
            Show all
          </button>
        )}
        {focus && <a class="button" href={nodeLink(focus, edges, view)}>{`Open ${visible(focus.name)}`}</a>}
        {focus && (
          <a class="quiet" href={linkTo({ ...view, focus: undefined })}>
            Whole map
          </a>
        )}
        <select
          aria-label="Show only the neighbours of"
          value={focus?.id ?? ''}
          onChange={(event) => change({ focus: event.currentTarget.value })}
        >
          <option value="">Neighbours of …</option>
          {[...graph.nodes]
            .sort((a, b) => a.name.localeCompare(b.name))
            .map(({ id, name }) => (
              <option value={id}>{visible(name)}</option>
            ))}
        </select>
      </div>
      <MapPicture nodes={nodes} drawing={drawing} incidents={incidents} view={view} />
      <table class="calls">
        <caption>
          Calls{' '}
          <small class="hint">{`in the traces that match, without a service’s calls to itself${rows.length < edges.length ? `, ${rows.length} of ${count(edges.length, 'connection')}` : ''}`}</small>
        </caption>
        <thead>
          <tr>
            {['From', 'To', 'Calls', 'Failed', 'p95'].map((heading) => (
              <th scope="col">{heading}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((edge) => (
            <tr key={`${edge.from}\n${edge.to}`}>
              <Name node={nodes.get(edge.from)!} edges={edges} view={view} />
              <Name node={nodes.get(edge.to)!} edges={edges} view={view} />
              <Figures edge={edge} view={view} />
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}
