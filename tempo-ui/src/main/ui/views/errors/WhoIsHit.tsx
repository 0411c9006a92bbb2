import type { ErrorGroup, Impact } from '../../api/errors';
import { visible } from '../../api/values';
import { about, count } from '../../parts/format';
import { Warnings } from '../../parts/Parts';
import { serviceCondition } from '../../parts/services';
import { ShareCard, withoutScope } from '../../parts/ShareCard';
import { inTracesWith } from '../../query/combine';
import { conditionText, OPERATION, type Condition } from '../../query/conditions';
import { linkTo, type View } from '../../state/url';
import { spansOf } from './groupQuery';

/** A value that is more frequent by this share is worth a card, even in too few requests to rule out chance. */
const CLEAR_EXCESS = 0.5;
/** The server lists so many. */
const MESSAGES = 5;
function hasCard({ role, distinctive, values }: Impact['fields'][number]): boolean {
  return (
    role === 'tenant' ||
    role === 'user' ||
    distinctive ||
    values.some(({ share, othersShare }) => share - (othersShare ?? 0) > CLEAR_EXCESS)
  );
}

function rootCondition(service: string, operation: string): Condition {
  const named = `${conditionText(serviceCondition(service))} && ${OPERATION} = ${JSON.stringify(operation)}`;
  return { field: '', operator: '', value: named };
}

function narrowed(spans: View, text: string, condition: Condition): string {
  return linkTo({ ...spans, label: `${spans.label}, ${text}`, q: inTracesWith(spans.q!, condition) });
}

/** The root operations of some requests, each with a link to its part of the search `spans`. */
export function Callers({
  roots,
  requests,
  spans,
  ...card
}: {
  roots: ErrorGroup['roots'];
  requests: number;
  spans: View;
  notes: string[];
  total?: number;
}) {
  const values = roots.map(({ service, operation, requests: own }) => ({
    text: `${service} ${operation}`,
    selected: own / requests,
    link: narrowed(spans, `in ${service} ${operation}`, rootCondition(service, operation)),
  }));
  return <ShareCard title="Requests" values={values} {...card} />;
}

/** The shares of fewer requests say little. */
const FEW_OTHERS = 30;

/** The operations, tenants, users, pods and versions of the requests with the errors of a group. */
export function WhoIsHit({ impact, view }: { impact: Impact; view: View }) {
  const { group } = impact;
  const spans = spansOf(group, view);
  // An attribute that is passed along has the same values in each service.
  const keys = impact.fields.map(({ key, values }) => JSON.stringify([key, values.map(({ value }) => value)]));
  const cards = impact.fields.filter((field, i) => hasCard(field) && keys.indexOf(keys[i]!) === i);
  const isSampled = group.examinedTraces < group.requests;
  const unlisted = group.messages.reduce((rest, { count: times }) => rest - times, group.requests);
  return (
    <div class="impact">
      <Warnings texts={impact.warnings} />
      <p class="verdict">{visible(impact.text)}</p>
      {cards.length > 0 && (
        <p class="keys">
          <i class="selected" /> requests with this error <i class="others" /> others of the same operations
          {impact.others.traces < FEW_OTHERS && ` (only ${count(impact.others.traces, 'request')})`}
        </p>
      )}
      <div class="differences">
        {cards.map(({ key, service, distinct, distinctive, values }) => (
          <ShareCard
            title={withoutScope(key)}
            mark={distinctive ? 'stands out' : undefined}
            notes={[[service, count(distinct, 'value')].filter(Boolean).join(' · ')]}
            total={distinct}
            values={values.map(({ value: text, literal, share, othersShare }) => ({
              text,
              selected: share,
              others: othersShare ?? undefined,
              link: literal
                ? narrowed(spans, `with ${withoutScope(key)} ${text}`, { field: key, operator: '=', value: literal })
                : undefined,
            }))}
          />
        ))}
        {group.roots.length > 1 && (
          <Callers
            roots={group.roots}
            requests={group.requests}
            spans={spans}
            notes={isSampled ? [`estimated from ${count(group.examinedTraces, 'trace')}`] : []}
            total={group.roots.length + group.omittedRoots}
          />
        )}
      </div>
      <p class="hint more-differences">
        <a href={linkTo({ p: 'changes', against: 'rest', ...spans })}>What else differs</a>
      </p>
      {group.messages.length > 1 && impact.parts.length === 0 && (
        <ul class="messages" aria-label="The most frequent messages">
          {group.messages.map(({ text, count: times }) => (
            <li>
              <b>{`${about(isSampled, times.toLocaleString('en'))} ×`}</b> {visible(text)}
            </li>
          ))}
          {group.messages.length >= MESSAGES && unlisted > 0 && (
            <li>{`and ${about(isSampled || group.estimated, count(unlisted, 'request'))} with other messages`}</li>
          )}
        </ul>
      )}
    </div>
  );
}
