import { useState } from 'preact/hooks';

import { textOf, visible } from '../../api/values';
import { count, duration } from '../../parts/format';
import { Problem, Service } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { linkTo, useView } from '../../state/url';
import type { EventOfSpan } from '../../trace/analysis';
import { idOf, nameOf, serviceOf, type Trace } from '../../trace/model';
import type { OpenTrace } from '../../trace/openTrace';

const AT_FIRST = 300;

/** The events of all spans as one log. */
export function Events({ open }: { open: OpenTrace }) {
  const { trace } = open;
  const [filter, setFilter] = useState('');
  const [most, setMost] = useState(AT_FIRST);
  const { value: events, failure } = useAnswer((signal) => open.events(signal), [open]);
  if (failure !== undefined) {
    return <Problem failure={failure} />;
  }
  if (!events) {
    return (
      <p class="loading" role="status">
        Reading the events …
      </p>
    );
  }
  const wanted = filter.trim().toLowerCase();
  const shown = events.filter((event) => lineOf(trace, event).toLowerCase().includes(wanted));
  const all = trace.events.reduce((sum, one) => sum + one, 0);
  return (
    <div class="events">
      <p class="bar-of-actions">
        <input
          type="search"
          aria-label="Filter the events"
          placeholder="Filter events"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
        <span class="hint" role="status">
          {shown.length < events.length
            ? `${shown.length.toLocaleString('en')} of ${count(events.length, 'event')}`
            : count(events.length, 'event')}
          {events.length < all && `, the first of ${all.toLocaleString('en')}`}
        </span>
      </p>
      <ol>
        {shown.slice(0, most).map((event) => (
          <Line trace={trace} event={event} />
        ))}
      </ol>
      {shown.length > most && (
        <button type="button" onClick={() => setMost(most * 4)}>
          Show more
        </button>
      )}
    </div>
  );
}

function valuesOf(event: EventOfSpan): string {
  const told = event.attributes.filter(({ key }) => key !== 'exception.stacktrace');
  return told.map(({ key, value }) => `${key.replace(/^exception\./, '')}=${textOf(value)}`).join('  ');
}

function lineOf(trace: Trace, event: EventOfSpan): string {
  return `${serviceOf(trace, event.place)} ${nameOf(trace, event.place)} ${event.name} ${valuesOf(event)}`;
}

function Line({ trace, event }: { trace: Trace; event: EventOfSpan }) {
  const view = useView();
  return (
    <li class={event.name === 'exception' ? 'bad' : ''}>
      <time>{duration(event.at)}</time>
      <Service name={serviceOf(trace, event.place)} />
      <a href={linkTo({ ...view, tab: undefined, span: idOf(trace, event.place) })}>
        {visible(nameOf(trace, event.place))}
      </a>
      <b>{visible(event.name)}</b>
      <code>{visible(valuesOf(event))}</code>
    </li>
  );
}
