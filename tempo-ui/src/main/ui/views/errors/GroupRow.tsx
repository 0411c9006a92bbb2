import type { ErrorGroup } from '../../api/errors';
import { visible } from '../../api/values';
import { simpleName, withPeer } from '../../parts/Failure';
import { about, shortened, time } from '../../parts/format';
import { Service } from '../../parts/Parts';
import type { Range } from '../../state/range';
import { change, linkTo, type View } from '../../state/url';
import { ErrorDetails } from './ErrorDetails';
import { spansOf } from './groupQuery';

/** A group of errors in a list. A click opens its details. */
export function GroupRow({
  group,
  query,
  range,
  view,
}: {
  group: ErrorGroup;
  query: string;
  range: Range;
  view: View;
}) {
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
