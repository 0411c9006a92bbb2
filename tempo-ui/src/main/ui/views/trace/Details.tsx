import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

import { textOf, visible } from '../../api/values';
import { count, duration, spanDuration, spanTime } from '../../parts/format';
import { LongText } from '../../parts/LongText';
import { Copy, Problem, Service } from '../../parts/Parts';
import { StackTrace } from '../../parts/StackTrace';
import { useAnswer } from '../../state/answer';
import { change } from '../../state/url';
import { ABSENT, endOf, ERROR, idOf, KINDS, nameOf, serviceOf, type Trace } from '../../trace/model';
import type { OpenTrace } from '../../trace/openTrace';
import type { Details, SpanEvent } from '../../trace/otlp';
import { Conversation } from './Conversation';
import { Fields } from './Fields';
import { LinksOfSpan, LinksToSpan } from './LinkedTraces';
import { SidePanel } from './SidePanel';
import { SpanLinks } from './SpanLinks';

const MANY = 8;

/** The details of one span. Data from the waterfall is shown at once, the rest when it has loaded. */
export function DetailsOfSpan({ open, place, onClose }: { open: OpenTrace; place: number; onClose(): void }) {
  const { trace } = open;
  const { value: details, failure } = useAnswer((signal) => open.details(place, signal), [open, place]);
  const label = 'Details of the span';
  if (trace.status[place] === ABSENT) {
    return (
      <SidePanel label={label} title="Not received" onClose={onClose}>
        <p>
          {`The spans below name ${idOf(trace, place)} as their parent. It may still be running, may have been lost on the way, or was not sampled.`}
        </p>
      </SidePanel>
    );
  }
  return (
    <SidePanel label={label} title={nameOf(trace, place)} onClose={onClose}>
      <p class="about">
        <Service name={serviceOf(trace, place)} />
        {trace.kind[place]! > 0 && <span>{KINDS[trace.kind[place]!]}</span>}
        {trace.status[place] === ERROR && <span class="badge">error</span>}
        <time>{spanTime(trace.start + BigInt(Math.round(trace.from[place]!)))}</time>
      </p>
      {details && <Exceptions details={details} />}
      <Times trace={trace} place={place} />
      {failure !== undefined && <Problem failure={failure} />}
      {details && <SpanLinks trace={trace} place={place} details={details} />}
      {details && (
        <Values details={details}>
          {details.links.length > 0 && <LinksOfSpan open={open} place={place} links={details.links} />}
          <LinksToSpan open={open} place={place} />
        </Values>
      )}
      <p class="hint">
        {details?.scope && `${visible(details.scope)} · `}
        {`span ${idOf(trace, place)}`}
        {trace.count > 1 && ` · ${count(trace.below[place]!, 'span')} below`}
      </p>
    </SidePanel>
  );
}

function Times({ trace, place }: { trace: Trace; place: number }) {
  const [from, length, self] = [trace.from[place]!, trace.length[place]!, trace.self[place]!];
  const share = length > 0 ? Math.round((100 * self) / length) : 100;
  const margin = Math.max(1, length * 0.05);
  const zoom = `${Math.max(0, Math.floor(from - margin))}-${Math.ceil(from + length + margin)}`;
  return (
    <>
      <dl class="figures">
        <div>
          <dt>Duration</dt>
          <dd>{spanDuration(length)}</dd>
        </div>
        <div>
          <dt>Self time</dt>
          <dd>
            {spanDuration(self)} <small>{share}%</small>
          </dd>
        </div>
        <div>
          <dt>Starts after</dt>
          <dd>{spanDuration(from)}</dd>
        </div>
      </dl>
      {outside(trace, place).map((text) => (
        <p class="hint">{text}</p>
      ))}
      <div class="bar-of-actions">
        <button type="button" class="quiet" onClick={() => change({ zoom })}>
          Zoom to span
        </button>
        <Copy text={idOf(trace, place)} label="Copy the span id">
          Copy id
        </Copy>
      </div>
    </>
  );
}

/** How a span extends beyond its parent, which happens with asynchronous work or clock skew. */
export function outside(trace: Trace, place: number): string[] {
  const above = trace.parent[place]!;
  if (above < 0) {
    return [];
  }
  const early = trace.from[above]! - trace.from[place]!;
  const late = endOf(trace, place) - endOf(trace, above);
  return [
    early > 0 ? `Begins ${duration(early)} before the span above.` : '',
    late > 0 ? `Ends ${duration(late)} after the span above.` : '',
  ].filter(Boolean);
}

function isException({ name }: SpanEvent): boolean {
  return name === 'exception';
}

/** What went wrong in a span comes before all else. */
function Exceptions({ details: { message, events } }: { details: Details }) {
  return (
    <>
      {message && (
        <p class="message">
          <LongText text={message} />
        </p>
      )}
      {events.filter(isException).map((event) => (
        <Event event={event} shownMessage={message} />
      ))}
    </>
  );
}

function Values({ details, children }: { details: Details; children: ComponentChildren }) {
  const [filter, setFilter] = useState('');
  const { attributes, resource } = details;
  const events = details.events.filter((event) => !isException(event));
  return (
    <>
      <Conversation details={details} />

      {children}
      <section class="own">
        <h3>Span</h3>
        {attributes.length + resource.length > MANY && (
          <input
            type="search"
            aria-label="Filter the fields"
            placeholder="Filter fields"
            value={filter}
            onInput={(event) => setFilter(event.currentTarget.value)}
          />
        )}
        <Fields attributes={attributes} scope="span" filter={filter} />
      </section>
      {events.length > 0 && (
        <section>
          <h3>{count(events.length, 'event')}</h3>
          {events.map((event) => (
            <Event event={event} />
          ))}
        </section>
      )}
      <section>
        <h3>Resource</h3>
        <Fields attributes={resource} scope="resource" filter={filter} />
      </section>
    </>
  );
}

function Event({ event, shownMessage }: { event: SpanEvent; shownMessage?: string }) {
  const stack = event.attributes.find(({ key }) => key === 'exception.stacktrace');
  // A stack trace begins with the type and the message of its exception.
  const isShown = ({ key, value }: SpanEvent['attributes'][number]) =>
    /^exception\.(type|message)$/.test(key) &&
    (textOf(value) === shownMessage || (stack !== undefined && textOf(stack.value).includes(textOf(value))));
  const others = event.attributes.filter((attribute) => attribute !== stack && !isShown(attribute));
  return (
    <div class="event">
      <p>
        <b>{visible(event.name)}</b> <span class="took">{`+${duration(Math.max(0, event.after))}`}</span>
      </p>
      {stack && <StackTrace text={textOf(stack.value)} />}
      {others.length > 0 && <Fields attributes={others} scope="event" />}
    </div>
  );
}
