import { visible } from '../../api/values';
import { hueAt, hue } from '../../parts/colour';
import { count, duration } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { change, linkTo, useView } from '../../state/url';
import { receivedIn } from '../../trace/completing';
import type { Time } from '../../trace/model';
import type { OpenTrace } from '../../trace/openTrace';
import { BY, type Group } from '../../trace/statistics';

const SHOWN = 300;

/** The time of a trace, broken down by service or any other field. */
export function Statistics({ open, time }: { open: OpenTrace; time: Time }) {
  const view = useView();
  const chosen = view.by ?? 'service';
  const { value, failure } = useAnswer(
    async (signal) => ({ by: chosen, groups: await open.groups(chosen, signal) }),
    [open, chosen],
  );
  const { value: names = [] } = useAnswer(() => open.attributes(), [open]);
  if (failure !== undefined) {
    return <Problem failure={failure} />;
  }
  if (!value) {
    return <p class="loading">…</p>;
  }
  const { by, groups } = value;
  const shareOf = (group: Group) => group[time] ?? group.total;
  const found = [...groups].sort((a, b) => shareOf(b) - shareOf(a));
  const most = found.reduce((largest, group) => Math.max(largest, shareOf(group)), 1);
  // Spans can outlast the root, so the path may be shorter than the trace.
  const path = found.reduce((sum, group) => sum + (group.path ?? 0), 0);
  const uncounted = receivedIn(open.trace) - groups.reduce((sum, { spans }) => sum + spans, 0);
  return (
    <div class="statistics">
      <label>
        Group by{' '}
        <select value={chosen} onChange={(event) => change({ by: event.currentTarget.value })}>
          {Object.entries(BY).map(([value, label]) => (
            <option value={value}>{label}</option>
          ))}
          <optgroup label="Attributes">
            {names.map((name) => (
              <option value={name}>{visible(name)}</option>
            ))}
            {!(chosen in BY) && !names.includes(chosen) && <option value={chosen}>{visible(chosen)}</option>}
          </optgroup>
        </select>
      </label>
      {uncounted > 0 && (
        <p class="note">
          {`These figures lack ${count(uncounted, 'span')}. A trace of this size is grouped by queries, which do not find spans that only a pin keeps. Service, operation and kind cover all spans.`}
        </p>
      )}
      <table class={by === chosen ? '' : 'older'}>
        <thead>
          <tr>
            <th scope="col">{BY[by as keyof typeof BY] ?? by}</th>
            <th scope="col">Spans</th>
            <th scope="col">Errors</th>
            {found[0]?.self === undefined ? (
              <th scope="col">Sum of durations</th>
            ) : (
              <th scope="col" title="The time in which any of these spans ran">
                Active
              </th>
            )}
            <th scope="col">Self time</th>
            <th scope="col" title="What the trace waited for">
              Critical path
            </th>
            <td class="share" aria-hidden="true" />
          </tr>
        </thead>
        <tbody>
          {found.slice(0, SHOWN).map((group) => (
            <tr>
              <th scope="row">
                {group.filter ? (
                  <a href={linkTo({ ...view, tab: undefined, find: group.filter })}>{visible(group.name)}</a>
                ) : (
                  visible(group.name)
                )}
              </th>
              <td>{group.spans.toLocaleString('en')}</td>
              <td class={group.errors > 0 ? 'wrong' : ''}>{group.errors}</td>
              <td>{duration(group.total)}</td>
              <td>{group.self === undefined ? '–' : duration(group.self)}</td>
              <td>
                {group.path === undefined ? (
                  '–'
                ) : (
                  <>
                    <span class="time">{`${duration(group.path)} · `}</span>
                    {`${Math.round((100 * group.path) / Math.max(1, path))}%`}
                  </>
                )}
              </td>
              <td class="share" aria-hidden="true">
                <i
                  style={{
                    width: `${(100 * shareOf(group)) / most}%`,
                    ...(by === 'service' ? hue(group.name) : hueAt(0)),
                  }}
                />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {found.length > SHOWN && <p class="hint">{`and ${count(found.length - SHOWN, 'other value')} with less time`}</p>}
    </div>
  );
}
