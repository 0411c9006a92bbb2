import { useState } from 'preact/hooks';

import type { Runs } from '../../api/changes';
import type { Incident } from '../../api/incidents';
import type { Release } from '../../api/releases';
import { interpret } from '../../api/text';
import { visible } from '../../api/values';
import { count, duration, timeRange } from '../../parts/format';
import { comparing, INCIDENT_KINDS, periodOf } from '../../parts/incidents';
import { Problem } from '../../parts/Parts';
import { FAILED_REQUESTS } from '../../query/conditions';
import { againstOf, isEarlierTime, latestFor, selectedRange, selectionFilter, type Against } from '../../query/sides';
import { selecting } from '../../query/spanFilters';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, currentView, show, type View } from '../../state/url';
import { slowestFilter } from './slowest';

const BASELINES: Record<Against, string> = {
  before: 'the time before',
  run: 'the previous run',
  yesterday: 'yesterday',
  week: 'last week',
  rest: 'the rest',
  version: 'another version',
};
const WHOLE_TIME = {
  selstart: undefined,
  selend: undefined,
  basestart: undefined,
  baseend: undefined,
};

/** Chooses the two sides. */
export function SideChoice({
  view,
  range,
  releases,
  incidents,
  runs,
}: {
  view: View;
  range: Range;
  releases: Answer<Release[] | undefined>;
  incidents: Incident[];
  runs: Runs | undefined;
}) {
  const against = againstOf(view);
  const { q, since, start, end } = view;
  const choose = (other: Against) => {
    // A time that the user selected is compared with another earlier time. A run has its own, and the view may have an incident's.
    const keepsTime = [against, other].every((one) => isEarlierTime(one) && one !== 'run');
    const { selstart, selend } = keepsTime ? currentView() : WHOLE_TIME;
    show({ p: 'changes', q, since, start, end, against: other, selstart, selend });
  };
  return (
    <div class="side-choice">
      {against === 'run'
        ? runs && <p class="selection">{visible(`The newest run of ${runs.service}`)}</p>
        : isEarlierTime(against) && <Times view={view} range={range} incidents={incidents} />}
      {against === 'rest' && <Selection view={view} range={range} />}
      {against === 'version' && releases.failure !== undefined && <Problem failure={releases.failure} />}
      {against === 'version' && releases.value && <Versions view={view} releases={releases.value} />}
      <label class="against">
        compared with{' '}
        <select value={against} onChange={(event) => choose(event.currentTarget.value as Against)}>
          {Object.entries(BASELINES).map(([name, text]) => (
            <option value={name}>{text}</option>
          ))}
        </select>
      </label>
      {runs && runs.skippedRuns > 0 && (
        <span class="hint">{`Skipped ${count(runs.skippedRuns, 'run')} with only jobs.`}</span>
      )}
      {isEarlierTime(against) && <span class="hint">Drag over the chart to choose another time.</span>}
    </div>
  );
}

/** The parameters that compare the last run of a service with the one before. */
export function comparingRuns({ start, end, baselineStart, baselineEnd }: Runs): View {
  const [selstart, selend, basestart, baseend] = [start, end, baselineStart, baselineEnd].map(String);
  return { against: 'run', selstart, selend, basestart, baseend };
}

function Times({ view, range, incidents }: { view: View; range: Range; incidents: Incident[] }) {
  const against = againstOf(view);
  const now = latestFor(against, range);
  const latest = `The last ${duration(1e9 * (now.end - now.start))}`;
  const choices = incidents.map((one) => ({
    text: `${INCIDENT_KINDS[one.kind]} in ${one.service || 'all services'}, ${periodOf(one)}`,
    to: comparing(one),
  }));
  const chosen = choices.findIndex(({ to }) => to.selstart === view.selstart && view.basestart !== undefined);
  return (
    <p class="selection">
      {selectedRange(view) && chosen < 0 ? (
        <SelectedTime view={view} />
      ) : choices.length === 0 ? (
        latest
      ) : (
        <select
          aria-label="Current time"
          value={chosen}
          onChange={(event) => change(choices[Number(event.currentTarget.value)]?.to ?? { against, ...WHOLE_TIME })}
        >
          {choices.map(({ text }, i) => (
            <option value={i}>{visible(text)}</option>
          ))}
          <option value={-1}>{latest}</option>
        </select>
      )}
    </p>
  );
}

function SelectedTime({ view }: { view: View }) {
  const part = selectedRange(view);
  return part ? (
    <span class="chip">
      {timeRange(part.start * 1000, part.end * 1000)}
      <button type="button" aria-label="Remove the selected time" onClick={() => change(WHOLE_TIME)}>
        ×
      </button>
    </span>
  ) : null;
}

function Selection({ view, range }: { view: View; range: Range }) {
  const filter = selectionFilter(view);
  const [clicks, setClicks] = useState(0);
  const { failure } = useAnswer(
    async (signal) => {
      const sel = clicks > 0 && (await slowestFilter(selecting(view.q ?? ''), range, signal));
      if (sel && !signal.aborted) {
        change({ sel, ...WHOLE_TIME });
      }
    },
    [clicks],
  );
  return (
    <form
      class="selection"
      onSubmit={async (event) => {
        event.preventDefault();
        const typed = String(new FormData(event.currentTarget).get('sel'));
        change({ sel: (await interpret(typed, range)).query || '{ }' });
      }}
    >
      <label>
        <span class="unseen">Selection</span>
        <input
          key={filter}
          name="sel"
          defaultValue={filter === '{ }' || filter === FAILED_REQUESTS ? '' : filter}
          placeholder={filter === FAILED_REQUESTS ? 'the failed requests' : 'all that match the query'}
          spellcheck={false}
        />
      </label>
      <SelectedTime view={view} />

      <button type="button" class="quiet" onClick={() => change({ sel: undefined, ...WHOLE_TIME })}>
        Failed
      </button>
      <button type="button" class="quiet" onClick={() => setClicks(clicks + 1)}>
        Slowest 5%
      </button>
      {failure !== undefined && <Problem failure={failure} />}
    </form>
  );
}

function Versions({ view, releases }: { view: View; releases: Release[] }) {
  const { service, environment, version = '', previous = '' } = view;
  if (!service || !(version || previous)) {
    return (
      <p class="selection">
        {service ? visible(`The service ${service} has no other `) : 'No service has more than one '}
        <code>service.version</code> in this time.
      </p>
    );
  }
  const place = placeOf({ service, environment });
  const places = [...new Set([place, ...releases.map(placeOf)])];
  const versions = [
    ...new Set([
      version,
      previous,
      ...releases.filter((one) => placeOf(one) === place).flatMap((one) => [one.version, one.previous]),
    ]),
  ];
  const choice = (name: 'version' | 'previous', label: string) => (
    <select
      aria-label={label}
      value={view[name] ?? ''}
      onChange={(event) => change({ [name]: event.currentTarget.value })}
    >
      {versions.map((one) => (
        <option value={one}>{visible(one) || 'no version'}</option>
      ))}
    </select>
  );
  return (
    <p class="selection">
      <select
        aria-label="Service"
        value={place}
        onChange={({ currentTarget }) =>
          change(parametersOf(releases.find((one) => placeOf(one) === currentTarget.value)))
        }
      >
        {places.map((one) => (
          <option value={one}>{visible(one)}</option>
        ))}
      </select>
      {choice('version', 'Version')} against {choice('previous', 'Version of the baseline')}
    </p>
  );
}

function placeOf({ service, environment }: Pick<Release, 'service' | 'environment'>): string {
  return environment === undefined ? service : `${service} (${environment})`;
}

export function parametersOf(release: Release | undefined): View {
  const { service, environment, version, previous } = release ?? {};
  return release ? { service, environment, version, previous } : {};
}
