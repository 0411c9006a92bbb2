import { useEffect, useState } from 'preact/hooks';

import { useMeasurable } from '../../api/server';
import { visible } from '../../api/values';
import { hue } from '../../parts/colour';
import { amount, failedText } from '../../parts/format';
import { OnlyTheLast, Problem } from '../../parts/Parts';
import { FAILED } from '../../query/conditions';
import { QueryBar } from '../../query/QueryBar';
import { useAnswer } from '../../state/answer';
import { linkTo, useView, type View } from '../../state/url';
import { callsOf, exploreLink, mainCalls, tracesLink, type Call, type Graph, type Place } from './calls';
import { MapPicture } from './MapPicture';

/** More arrows cannot be told apart, and take seconds to draw. */
const CALLS_AT_FIRST = 300;

/** The calls between services with their number, errors and duration, as a picture and as a table. */
export function ServiceMap() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const { range, only } = useMeasurable(view, again);
  const { value, failure, running, isInterim } = useAnswer<Graph | undefined>(
    async (signal, show) => range && callsOf(view.q ?? '', range, signal, show),
    [view.q, range, view.tenant],
  );
  const [all, setAll] = useState(false);
  const shown = mainCalls(value?.calls ?? [], all ? Infinity : CALLS_AT_FIRST);
  useEffect(() => {
    document.title = 'Map – tempo';
  }, []);
  return (
    <>
      <QueryBar view={view} action="Show" onAgain={() => setAgain((n) => n + 1)} />
      <OnlyTheLast length={only} />
      {failure !== undefined && <Problem failure={failure} />}
      {failure !== undefined && value && (
        <p class="note">
          The map is incomplete: it may lack databases, other servers and links, and count refusals as errors.
        </p>
      )}
      {value && value.places.length > 0 && (
        <div class={running && !isInterim ? 'older' : ''}>
          {shown.size < value.calls.length && (
            <div class="summary">
              <p role="status">{`The ${shown.size} of ${value.calls.length.toLocaleString('en')} connections with the most calls or errors. Point at a service to see all of its own.`}</p>
              <button type="button" onClick={() => setAll(true)}>
                Show all
              </button>
            </div>
          )}
          <MapPicture places={value.places} calls={value.calls} shown={shown} view={view} />
          <Calls places={value.places} calls={[...shown]} view={view} />
        </div>
      )}
      {value?.places.length === 0 && !running && failure === undefined && (
        <div class="nothing">
          <h1>No calls in this time</h1>
          <p>The map shows services and databases of the traces that match.</p>
        </div>
      )}
    </>
  );
}

function Calls({ places, calls, view }: { places: Place[]; calls: Call[]; view: View }) {
  const names = new Map(places.map((place) => [place.key, place]));
  return (
    <table class="calls">
      <caption>
        Calls <small class="hint">in the traces that match</small>
      </caption>
      <thead>
        <tr>
          <th scope="col">From</th>
          <th scope="col">To</th>
          <th scope="col">Calls</th>
          <th scope="col">Errors</th>
          <th scope="col">p95</th>
        </tr>
      </thead>
      <tbody>
        {[...calls]
          .sort((a, b) => b.count - a.count)
          .map((call) => (
            <tr key={`${call.from}\n${call.to}`}>
              <td>
                <Name place={names.get(call.from)!} calls={calls} view={view} />
              </td>
              <td>
                <Name place={names.get(call.to)!} calls={calls} view={view} />
              </td>
              <td>
                <a href={linkTo(tracesLink(call, view))} title="Show traces with these calls">
                  {call.isLink ? 'linked' : call.count.toLocaleString('en')}
                </a>
              </td>
              <td>
                {call.failed > 0 ? (
                  <a class="wrongs" href={linkTo(tracesLink(call, view, FAILED))} title="Show traces with these errors">
                    {failedText(call.failed, call.count)}
                  </a>
                ) : (
                  !call.isLink && '0'
                )}
                {call.refused > 0 && (
                  <a
                    class="hint"
                    href={linkTo(tracesLink(call, view, FAILED))}
                    title="Answered with HTTP 4xx"
                  >{` · ${call.refused.toLocaleString('en')} refused`}</a>
                )}
              </td>
              <td>{!call.isLink && amount(call.p95, 'seconds')}</td>
            </tr>
          ))}
      </tbody>
    </table>
  );
}

function Name({ place, calls, view }: { place: Place; calls: Call[]; view: View }) {
  return (
    <a
      class={place.kind === 'service' ? 'service' : ''}
      style={hue(place.name)}
      href={linkTo(exploreLink(place, calls, view))}
    >
      {visible(place.name) || 'unnamed'}
    </a>
  );
}
