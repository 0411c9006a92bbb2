import { impactOf, type ErrorGroup } from '../../api/errors';
import { visible } from '../../api/values';
import { count } from '../../parts/format';
import { Problem, Warnings } from '../../parts/Parts';
import { ShareCard, withoutScope } from '../../parts/ShareCard';
import { queryOf } from '../../query/conditions';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, type View } from '../../state/url';

/** The operations, tenants, users, pods and versions of the requests with the errors of a group. */
export function WhoIsHit({
  group,
  query,
  range,
  view: { since, start, end },
}: {
  group: ErrorGroup;
  query: string;
  range: Range;
  view: View;
}) {
  const { value, failure } = useAnswer((signal) => impactOf(group.id, query, range, signal), [group]);
  if (!value) {
    return (
      <div class="impact">
        {failure === undefined ? (
          <p class="hint older" role="status">
            Reading the requests …
          </p>
        ) : (
          <Problem failure={failure} />
        )}
      </div>
    );
  }
  const alike = value.fields.filter(({ distinct, values }) => distinct === 1 && values[0]?.othersShare === 1);
  const shareOf = (text: string, requests: number) => ({ text, selected: requests / group.requests });
  return (
    <div class="impact">
      <Warnings texts={value.warnings} />
      <p class="verdict">{visible(value.text)}</p>
      <p class="keys">
        <i class="selected" /> requests with this error <i class="others" /> others of the same operations
      </p>
      <div class="differences">
        {value.fields
          .filter((field) => !alike.includes(field))
          .map(({ key, service, distinct, distinctive, values }) => (
            <ShareCard
              title={withoutScope(key)}
              mark={distinctive ? 'stands out' : undefined}
              notes={[`${service} · ${count(distinct, 'value')}`]}
              values={values.map(({ value: text, literal, share, othersShare }) => ({
                text,
                selected: share,
                others: othersShare ?? undefined,
                link: literal
                  ? linkTo({
                      since,
                      start,
                      end,
                      q: `(${group.query}) && ${queryOf([{ field: key, operator: '=', value: literal }])}`,
                    })
                  : undefined,
              }))}
            />
          ))}
        {group.roots.length > 1 && (
          <ShareCard
            title="Requests"
            values={group.roots.map(({ service, operation, requests }) => shareOf(`${service} ${operation}`, requests))}
          />
        )}
      </div>
      <p class="hint alike">
        {alike.length > 0 &&
          visible(
            `As in all other requests: ${alike.map(({ service, key, values }) => `${service} ${withoutScope(key)} ${values[0]!.value}`).join(', ')}. `,
          )}
        <a href={linkTo({ p: 'changes', against: 'rest', since, start, end, q: group.query })}>What else differs</a>
      </p>
      {group.messages.length > 1 && (
        <ul class="messages" aria-label="The most frequent messages">
          {group.messages.map(({ text, count: times }) => (
            <li>
              <b>{`${times.toLocaleString('en')} ×`}</b> {visible(text)}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
