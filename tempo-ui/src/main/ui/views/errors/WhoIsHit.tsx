import type { Impact } from '../../api/errors';
import { visible } from '../../api/values';
import { about, count } from '../../parts/format';
import { Warnings } from '../../parts/Parts';
import { ShareCard, withoutScope } from '../../parts/ShareCard';
import { inTracesWith } from '../../query/spanFilters';
import { linkTo, type View } from '../../state/url';
import { spansOf } from './groupQuery';

/** A value that is more frequent by this share is worth a card, even in too few requests to rule out chance. */
const CLEAR_EXCESS = 0.5;

function standsOut({ distinctive, values }: Impact['fields'][number]): boolean {
  return distinctive || values.some(({ share, othersShare }) => share - (othersShare ?? 0) > CLEAR_EXCESS);
}

/** The operations, tenants, users, pods and versions of the requests with the errors of a group. */
export function WhoIsHit({ impact, view }: { impact: Impact; view: View }) {
  const { group } = impact;
  const spans = spansOf(group, view);
  // An attribute that is passed along has the same values in each service.
  const keys = impact.fields.map(({ key, values }) => JSON.stringify([key, values.map(({ value }) => value)]));
  const cards = impact.fields.filter((field, i) => standsOut(field) && keys.indexOf(keys[i]!) === i);
  const isSampled = group.examinedTraces < group.requests;
  const shareOf = (text: string, requests: number) => ({ text, selected: requests / group.requests });
  return (
    <div class="impact">
      <Warnings texts={impact.warnings} />
      <p class="verdict">{visible(impact.text)}</p>
      {cards.length > 0 && (
        <p class="keys">
          <i class="selected" /> requests with this error <i class="others" /> others of the same operations
        </p>
      )}
      <div class="differences">
        {cards.map(({ key, service, distinct, distinctive, values }) => (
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
                    ...spans,
                    label: `${spans.label}, with ${withoutScope(key)} ${text}`,
                    q: inTracesWith(group.query, { field: key, operator: '=', value: literal }),
                  })
                : undefined,
            }))}
          />
        ))}
        {group.roots.length > 1 && (
          <ShareCard
            title="Requests"
            notes={isSampled ? [`estimated from ${count(group.examinedTraces, 'trace')}`] : []}
            values={group.roots.map(({ service, operation, requests }) => shareOf(`${service} ${operation}`, requests))}
          />
        )}
      </div>
      <p class="hint more-differences">
        <a href={linkTo({ p: 'changes', against: 'rest', ...spans })}>What else differs</a>
      </p>
      {group.messages.length > 1 && (
        <ul class="messages" aria-label="The most frequent messages">
          {group.messages.map(({ text, count: times }) => (
            <li>
              <b>{`${about(isSampled, times.toLocaleString('en'))} ×`}</b> {visible(text)}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
