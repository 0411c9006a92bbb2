import type { Release } from '../../api/releases';
import { interpret } from '../../api/text';
import { valuesOf } from '../../api/traffic';
import { visible } from '../../api/values';
import { duration, time } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { FAILED_REQUESTS, narrowed, queryOf, ROOT, TOP, wantsTraces } from '../../query/conditions';
import { durationLiteral } from '../../query/selection';
import { againstOf, isEarlierTime, selectedRange, selectionFilter, type Against } from '../../query/sides';
import { selecting } from '../../query/spanFilters';
import type { Answer } from '../../state/answer';
import { latestOf, type Range } from '../../state/range';
import { change, linkTo, type View } from '../../state/url';

const TABS: Record<Against, string> = {
  before: 'Now and before',
  yesterday: 'Yesterday',
  week: 'Last week',
  rest: 'Selection and rest',
  version: 'Two versions',
};
const WHOLE_TIME = { selstart: undefined, selend: undefined };

/** Chooses the two sides. */
export function SideChoice({
  view,
  range,
  releases,
}: {
  view: View;
  range: Range;
  releases: Answer<Release[] | undefined>;
}) {
  const against = againstOf(view);
  const { q, since, start, end } = view;
  return (
    <>
      <nav class="views" aria-label="What to compare">
        {Object.entries(TABS).map(([name, text]) => (
          <a
            href={linkTo({ p: 'changes', q, since, start, end, against: name })}
            aria-current={against === name ? 'page' : undefined}
          >
            {text}
          </a>
        ))}
      </nav>
      {isEarlierTime(against) && <Times view={view} range={range} />}
      {against === 'rest' && <Selection view={view} range={range} />}
      {against === 'version' && releases.failure !== undefined && <Problem failure={releases.failure} />}
      {against === 'version' && releases.value && <Versions view={view} releases={releases.value} />}
    </>
  );
}

function Times({ view, range }: { view: View; range: Range }) {
  const against = againstOf(view);
  const now = against === 'before' ? latestOf(range) : range;
  return (
    <p class="selection">
      Compare <SelectedTime view={view} />
      {!selectedRange(view) && `the last ${duration(1e9 * (now.end - now.start))} `}
      {against === 'before'
        ? 'with the time before.'
        : `with the same time a ${against === 'week' ? 'week' : 'day'} before.`}
      <span class="hint">Drag over the chart to choose another time.</span>
    </p>
  );
}

function SelectedTime({ view }: { view: View }) {
  const part = selectedRange(view);
  return part ? (
    <span class="chip">
      {`${time(part.start * 1000)} – ${time(part.end * 1000)}`}
      <button type="button" aria-label="Remove the selected time" onClick={() => change(WHOLE_TIME)}>
        ×
      </button>
    </span>
  ) : null;
}

function Selection({ view, range }: { view: View; range: Range }) {
  const filter = selectionFilter(view);
  const slowest = async () => {
    const spans = selecting(view.q ?? '');
    // Without any roots, the top spans are the requests.
    for (const among of wantsTraces(spans) ? [[ROOT], [TOP]] : [[]]) {
      const [p95] = await valuesOf(`${narrowed(spans, ...among) || '{ }'} | quantile_over_time(duration, .95)`, range);
      if (Number(p95?.value) > 0) {
        const value = durationLiteral(1e9 * Number(p95!.value), Math.floor);
        change({ sel: queryOf([...among, { field: 'duration', operator: '>', value }]), ...WHOLE_TIME });
        return;
      }
    }
  };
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
        Compare{' '}
        <input
          key={filter}
          name="sel"
          defaultValue={filter === '{ }' || filter === FAILED_REQUESTS ? '' : filter}
          placeholder={filter === FAILED_REQUESTS ? 'the failed requests' : 'all that match the query'}
          spellcheck={false}
        />
      </label>
      <SelectedTime view={view} />
      with the rest.
      <button type="button" class="quiet" onClick={() => change({ sel: undefined, ...WHOLE_TIME })}>
        Failed
      </button>
      <button type="button" class="quiet" onClick={() => void slowest().catch(() => {})}>
        Slowest 5%
      </button>
    </form>
  );
}

function Versions({ view, releases }: { view: View; releases: Release[] }) {
  const { service, version, previous } = view;
  if (!service) {
    return (
      <p class="selection">
        No service has more than one <code>service.version</code> in this time.
      </p>
    );
  }
  const services = [...new Set([service, ...releases.map((one) => one.service)])];
  const versions = [
    ...new Set([
      version,
      previous,
      ...releases.filter((one) => one.service === service).flatMap((one) => [one.version, one.previous]),
    ]),
  ];
  const choice = (name: 'version' | 'previous', label: string) => (
    <select aria-label={label} value={view[name]} onChange={(event) => change({ [name]: event.currentTarget.value })}>
      {versions.map((one = '') => (
        <option value={one}>{visible(one)}</option>
      ))}
    </select>
  );
  return (
    <p class="selection">
      Compare
      <select
        aria-label="Service"
        value={service}
        onChange={({ currentTarget }) =>
          change(parametersOf(releases.find((one) => one.service === currentTarget.value)))
        }
      >
        {services.map((one) => (
          <option value={one}>{visible(one)}</option>
        ))}
      </select>
      {choice('version', 'Version')} with {choice('previous', 'Version of the baseline')}
    </p>
  );
}

export function parametersOf(release: Release | undefined): View {
  return { service: release?.service, version: release?.version, previous: release?.previous };
}
