import { useEffect, useState } from 'preact/hooks';

import { errorGroupsOf, type ErrorGroup, type ErrorGroups } from '../../api/errors';
import { settled } from '../../api/settled';
import { visible } from '../../api/values';
import { simpleName, withPeer } from '../../parts/Failure';
import { about, count, shortened, time } from '../../parts/format';
import { Loading, Service, Warnings } from '../../parts/Parts';
import { QueryBar } from '../../query/QueryBar';
import { stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import { useTicks } from '../../state/clock';
import { rangeOf, type Range } from '../../state/range';
import { change, linkTo, useView, type View } from '../../state/url';
import { ErrorDetails } from './ErrorDetails';
import { spansOf } from './groupQuery';

/** The errors in the matching traces, in groups by where and how they began. */
export function Errors() {
  const view = useView();
  const [again, setAgain] = useState(0);
  const { value, failure, running } = useAnswer(
    async (signal) => {
      const [query, range] = [stagesOf(view.q ?? '').spans, await settled(rangeOf(view))];
      return { query, range, ...(await errorGroupsOf(query, range, signal)) };
    },
    [view.q, view.since, view.start, view.end, view.tenant, again, useTicks()],
  );
  useEffect(() => {
    document.title = 'Errors – tempo';
  }, []);

  return (
    <>
      <QueryBar view={view} action="Show" failure={failure} onAgain={() => setAgain((n) => n + 1)} />
      {!value && running && <Loading text="Reading the errors …" />}
      <Warnings texts={value?.warnings} />
      {value && value.groups.length > 0 && (
        <>
          <div class="summary">
            <Totals errors={value} />
          </div>
          <ol class={running ? 'error-groups older' : 'error-groups'}>
            {value.groups.map((group) => (
              <Group key={group.id} group={group} query={value.query} range={value.range} view={view} />
            ))}
          </ol>
        </>
      )}
      {value?.groups.length === 0 && !running && (
        <div class="nothing">
          <h1>No errors in this time</h1>
          <p>No span of the traces that match has failed, was refused or was cancelled.</p>
        </div>
      )}
    </>
  );
}

function Totals({ errors }: { errors: ErrorGroups }) {
  const others = {
    refused: errors.refusedRequests,
    cancelled: errors.cancelledRequests,
    'with errors of unknown effect': errors.undecidedRequests,
    'had only handled errors': errors.handledRequests,
    'in the background': errors.backgroundTraces,
    'without the span of their root cause': errors.incompleteRequests,
  };
  return (
    <p role="status">
      <b>{`${about(errors.estimated, count(errors.failedRequests, 'request'))} failed`}</b>
      {Object.entries(others).map(
        ([text, requests]) => requests > 0 && ` · ${about(errors.estimated, requests.toLocaleString('en'))} ${text}`,
      )}
      {` · ${count(errors.groups.length + errors.omittedGroups, 'kind')} of error`}
      {errors.omittedGroups > 0 && `, the first ${errors.groups.length} are listed`}
    </p>
  );
}

function Group({ group, query, range, view }: { group: ErrorGroup; query: string; range: Range; view: View }) {
  const isOpen = view.group === group.id;
  const others = {
    refused: group.refused,
    cancelled: group.cancelled,
    'of unknown effect': group.undecided,
    handled: group.handled,
    'in the background': group.background,
  };
  return (
    <li class={group.trend || (group.handled < group.requests && !group.noise) ? '' : 'handled'}>
      <div class="about">
        <h2>
          {group.trend && (
            <span class="rising" title="Compared with the time before">
              {group.trend}
            </span>
          )}
          <button
            type="button"
            aria-expanded={isOpen}
            onClick={() => change({ group: isOpen ? undefined : group.id }, true)}
          >
            {group.exceptionType && <strong>{`${visible(simpleName(group.exceptionType))} `}</strong>}
            {visible(shortened(group.message, 240)) || (group.exceptionType ? '' : 'No message')}
          </button>
        </h2>
        <p>
          {(group.service || group.operation) && <Service name={group.service || 'unnamed'} />}{' '}
          {visible(withPeer(group.operation, group.peer, group.message))}
          {group.waitingFor && `, while waiting for ${visible(group.waitingFor)}`}
        </p>
      </div>
      <a
        class="total"
        href={linkTo(spansOf(group, view))}
        title="Show the traces. Requests with this error, by outcome. A request can have several errors."
      >
        {group.failed > 0 && (
          <b class="wrongs">{`${about(group.estimated, group.failed.toLocaleString('en'))} failed`}</b>
        )}
        {Object.entries(others).map(
          ([outcome, requests]) =>
            requests > 0 && <span>{`${about(group.estimated, requests.toLocaleString('en'))} ${outcome}`}</span>,
        )}
      </a>
      <Trend counts={group.counts} range={range} />
      <dl>
        <dt>First</dt>
        <dd>{time(group.firstUnixMs)}</dd>
        <dt>Last</dt>
        <dd>{time(group.lastUnixMs)}</dd>
      </dl>
      {isOpen && <ErrorDetails id={group.id} known={group} query={query} range={range} view={view} />}
    </li>
  );
}

/** A bar for each step of the range. */
function Trend({ counts, range }: { counts: number[]; range: Range }) {
  const most = Math.max(...counts);
  return (
    <div>
      <svg class="trend" viewBox={`0 0 ${counts.length} 100`} preserveAspectRatio="none" aria-hidden="true">
        {counts.map(
          (requests, step) =>
            requests > 0 && <rect x={step} width={0.8} y={92 - (92 * requests) / most} height={100} />,
        )}
      </svg>
      <p class="trend-axis">
        <span>{time(1000 * range.start)}</span>
        <span>{time(1000 * range.end)}</span>
      </p>
    </div>
  );
}
