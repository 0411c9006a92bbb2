import { errorGroupsOf, type ErrorGroup } from '../../api/errors';
import { count } from '../../parts/format';
import { Problem, Warnings } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { linkTo } from '../../state/url';
import { GroupRow } from '../errors/GroupRow';
import type { PartProps } from './part';

const MOST = 5;

/** The errors that begin in a service, and then those that fail its traces elsewhere. */
export function TopErrors({ service, spans, range, view }: PartProps) {
  const { value, failure, running } = useAnswer((signal) => errorGroupsOf(spans, range, signal), [range], {
    key: ['errors', spans],
  });
  // A response names a service without its namespace if no other in it shares the name.
  const isOwn = (group: ErrorGroup) => group.service === service || service.endsWith(`/${group.service}`);
  const all = value?.groups ?? [];
  const shown = [...all.filter(isOwn), ...all.filter((group) => !isOwn(group) && group.failed > 0)].slice(0, MOST);
  const total = all.length + (value?.omittedGroups ?? 0);
  return (
    <section class={running ? 'service-errors older' : 'service-errors'}>
      <h3>
        Top errors{' '}
        <small class="hint">
          {value && shown.length === 0 && 'None in this time. '}
          {shown.length > 0 && 'Its own first, then those of other services in its traces. '}
          {total > shown.length && (
            <a href={linkTo({ p: 'errors', q: spans, since: view.since, start: view.start, end: view.end })}>
              {`All ${count(total, 'kind')}`}
            </a>
          )}
        </small>
      </h3>
      {failure !== undefined && <Problem failure={failure} part="No errors were read" />}
      <Warnings texts={value?.warnings} />
      {shown.length > 0 && (
        <ol class="error-groups">
          {shown.map((group) => (
            <GroupRow key={group.id} group={group} query={spans} range={range} view={view} />
          ))}
        </ol>
      )}
    </section>
  );
}
