import { useEffect, useState } from 'preact/hooks';

import { stepOf } from '../../api/metrics';
import { useMeasurable } from '../../api/server';
import { visible } from '../../api/values';
import { simpleName } from '../../parts/Failure';
import { count, time } from '../../parts/format';
import { OnlyTheLast, Problem, Service } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, useView, type View } from '../../state/url';
import { errorGroupsOf, examplesOf, type ErrorGroup } from './errorGroups';

/** Each row makes requests of its own. */
const ROWS = 15;

/** The errors in the matching traces, grouped by the service, operation and exception where they originated. */
export function Errors() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const [most, setMost] = useState(ROWS);
  const { range, only } = useMeasurable(view, again);
  const { value, failure, running } = useAnswer(
    async (signal) => range && { range, groups: await errorGroupsOf(view.q ?? '', range, signal) },
    [view.q, range, view.tenant],
  );
  useEffect(() => {
    document.title = 'Errors – tempo';
  }, []);
  const groups = value?.groups ?? [];
  const errors = groups.reduce((sum, { spans }) => sum + spans, 0);
  return (
    <>
      <QueryBar view={view} action="Show" failure={failure} onAgain={() => setAgain((n) => n + 1)} />
      <OnlyTheLast length={only} />
      {value && groups.length > 0 && (
        <>
          <div class="summary">
            <p role="status">
              <b>{`${count(errors, 'error')} of ${count(groups.length, 'kind')}`}</b> · counted where they began, not in
              the callers that failed with them
            </p>
          </div>
          <ol class={running ? 'error-groups older' : 'error-groups'}>
            {groups.slice(0, most).map((group) => (
              <Group key={group.query} group={group} range={value.range} view={view} />
            ))}
          </ol>
        </>
      )}
      {groups.length > most && (
        <p class="more">
          <button type="button" onClick={() => setMost(most + ROWS)}>
            Show more
          </button>
        </p>
      )}
      {value && groups.length === 0 && !running && (
        <div class="nothing">
          <h1>No errors in this time</h1>
          <p>No span of the traces that match has the status error.</p>
        </div>
      )}
    </>
  );
}

function Group({ group, range, view: { since, start, end } }: { group: ErrorGroup; range: Range; view: View }) {
  const { value, failure } = useAnswer((signal) => examplesOf(group, range, signal), [group]);
  const newest = value?.examples[0];
  const traces = linkTo({ since, start, end, q: group.query });
  return (
    <li>
      <div class="about">
        <h2>
          <a href={traces} title={visible(group.exception)}>
            {visible(simpleName(group.exception) || newest?.message || 'No exception')}
          </a>
        </h2>
        <p>
          <Service name={group.service || 'unnamed'} /> {visible(group.name)}
        </p>
        {group.exception && <p class="why">{visible(newest?.message ?? '')}</p>}
        {failure !== undefined && <Problem failure={failure} />}
      </div>
      <a class="total wrongs" href={traces} title="Show their traces">
        {count(group.spans, 'time')}
      </a>
      <Trend group={group} range={range} />
      <dl>
        <dt>First</dt>
        <dd>{value?.first === undefined ? '…' : time(value.first)}</dd>
        <dt>Last</dt>
        <dd>{newest ? time(newest.start) : '…'}</dd>
        <dt>Examples</dt>
        <dd class="examples">
          {value?.examples.map(({ traceId, spanId }) => (
            <a href={linkTo({ since, start, end, q: group.query, p: 'trace', id: traceId, span: spanId })}>
              {traceId.slice(0, 7)}
            </a>
          ))}
        </dd>
      </dl>
    </li>
  );
}

/** A bar for each step of the range. */
function Trend({ group, range }: { group: ErrorGroup; range: Range }) {
  const step = stepOf(range);
  const samples = (group.series.samples ?? [])
    .map(({ timestampMs, value }) => ({ at: Number(timestampMs) / 1000 - range.start, spans: Number(value ?? 0) }))
    .filter(({ spans }) => spans > 0);
  const most = Math.max(...samples.map(({ spans }) => spans));
  return (
    <svg class="trend" viewBox={`0 0 ${range.end - range.start} 100`} preserveAspectRatio="none" aria-hidden="true">
      {samples.map(({ at, spans }) => (
        <rect x={Math.max(0, at - step)} width={0.8 * step} y={92 - (92 * spans) / most} height={100} />
      ))}
    </svg>
  );
}
