import { useMemo, useState } from 'preact/hooks';

import type { Diagnosis } from '../../api/cause';
import { pinsOf, type Pins } from '../../api/pins';
import { requestOf } from '../../api/search';
import { visible } from '../../api/values';
import { count, spanDuration, spanTime, time } from '../../parts/format';
import { Copy, Problem, Service } from '../../parts/Parts';
import { useAnswer } from '../../state/answer';
import { linkTo, show, useView } from '../../state/url';
import type { ModelCalls } from '../../trace/annotations';
import { downloadTrace } from '../../trace/download';
import { firstReceived, nameOf, serviceOf, servicesIn } from '../../trace/model';
import type { OpenTrace } from '../../trace/openTrace';
import { PinButton, UnpinButton } from '../pins/PinButtons';
import { returnToResults } from '../search/lastResults';

interface Props {
  open: OpenTrace;
  request: Diagnosis['request'];
  errors: number;
  /** Whether the request succeeded despite them. */
  handled: boolean;
  /** How many spans have arrived since the trace was opened. */
  added: number;
  genAi: ModelCalls | undefined;
  onError(): void;
}

/** The summary of a trace, and the actions on the whole trace. */
export function TraceHeading({ open, request, errors, handled, added, genAi, onError }: Props) {
  const view = useView();
  const [notSaved, setNotSaved] = useState<unknown>();
  const { trace } = open;
  const first = firstReceived(trace);
  const { service, name, path } = requestOf({
    rootServiceName: serviceOf(trace, first),
    rootTraceName: nameOf(trace, first),
    request,
  });
  const results = {
    q: view.q,
    since: view.since,
    start: view.start,
    end: view.end,
    order: view.order,
    limit: view.limit,
  };
  const [changed, setChanged] = useState<Partial<Pins> & { outcome?: string }>();
  const { value: loaded } = useAnswer(
    async (signal) => (open.isFile ? undefined : pinsOf(open.id, signal)),
    [open.id],
    { inBackground: true, deferred: true },
  );
  const { pins = [], maxPins = 1, maxBytes = 1 } = changed ?? loaded ?? {};
  const services = useMemo(() => servicesIn(trace).length, [trace]);
  return (
    <section class="heading">
      <a class="back" href={linkTo(results)} onClick={returnToResults}>
        ← Results
      </a>
      <h1>
        <Service name={service} /> {visible(name)} {path && <small class="hint">{visible(path)}</small>}
      </h1>
      <p class="facts">
        <b>{spanDuration(trace.duration)}</b>
        <span>{spanTime(trace.start)}</span>
        <span>{count(trace.count - trace.absent, 'span')}</span>
        <span>{count(services, 'service')}</span>
        {errors > 0 && (
          <button
            type="button"
            class={handled ? 'badge handled' : 'badge'}
            title="Go to the root cause, then to the next error (e)"
            onClick={onError}
          >
            {count(errors, handled ? 'handled error' : 'error')}
          </button>
        )}
        {genAi && genAi.calls + genAi.tools > 0 && (
          <span title={visible(genAi.models.join(', '))}>{modelCallsText(genAi)}</span>
        )}
        <span class="added" role="status">
          {added > 0 && count(added, 'new span')}
        </span>
      </p>
      <div class="actions">
        {open.inFile.length > 1 && (
          <select
            aria-label="Trace in the file"
            value={open.id}
            onChange={(event) => show({ p: 'trace', file: view.file, id: event.currentTarget.value })}
          >
            {open.inFile.map((id, i) => (
              <option value={id}>{`Trace ${i + 1} of ${open.inFile.length}`}</option>
            ))}
          </select>
        )}
        <span class="id">
          <Copy text={open.id} label="Copy the trace id">
            {visible(open.id)}
          </Copy>
        </span>
        {!open.isFile && (
          <Copy text={() => location.href} label="Copy a link to this view of the trace">
            Copy link
          </Copy>
        )}
        {!open.isFile && (
          <a
            class="quiet"
            href={linkTo({ p: 'compare', b: open.id })}
            title="Compare with a typical trace that begins with the same operation"
          >
            Compare
          </a>
        )}
        {!open.isFile && maxPins > 0 && maxBytes > 0 && (
          <PinButton ids={[open.id]} label={pins.length > 0 ? 'Pin again' : 'Pin'} look="quiet" onDone={setChanged} />
        )}
        {pins.length > 0 && (
          <UnpinButton id={open.id} onDone={(outcome) => setChanged({ maxPins, maxBytes, outcome })} />
        )}
        {!open.isFile && <Download id={open.id} onOutcome={setNotSaved} />}
      </div>
      {pins.length > 0 && (
        <p class="note pinned">
          <a href={linkTo({ p: 'pins' })}>Pinned</a>{' '}
          {pins
            .filter(({ pinnedUnixMs }) => pinnedUnixMs)
            .map(({ pinnedBy, pinnedUnixMs, note }) =>
              visible(`by ${pinnedBy} at ${time(pinnedUnixMs!)}${note && `: ${note}`}`),
            )
            .join(' · ')}
        </p>
      )}
      {changed?.outcome && (
        <p class="note unpinned" role="status">
          {changed.outcome}
        </p>
      )}
      {notSaved !== undefined && <Problem failure={`Not downloaded: ${(notSaved as Error).message}`} />}
    </section>
  );
}

function modelCallsText({ calls, tools, input, output }: ModelCalls): string {
  const tokens = [
    input !== undefined && `${input.toLocaleString('en')} tokens in`,
    output !== undefined && `${output.toLocaleString('en')} ${input === undefined ? 'tokens ' : ''}out`,
  ].filter(Boolean);
  const made = `${count(calls, 'model call')}${tools > 0 ? `, ${count(tools, 'tool call')}` : ''}`;
  return tokens.length > 0 ? `${made}: ${tokens.join(', ')}` : made;
}

function Download({ id, onOutcome }: { id: string; onOutcome(failure: unknown): void }) {
  const save = (format: 'json' | 'protobuf') => (event: Event) => {
    (event.currentTarget as HTMLElement).closest('details')!.open = false;
    downloadTrace(id, format).then(onOutcome, onOutcome);
  };
  return (
    <details class="menu">
      <summary class="quiet">Download</summary>
      <div>
        <button type="button" onClick={save('json')}>
          OTLP as JSON
        </button>
        <button type="button" onClick={save('protobuf')}>
          OTLP as protobuf
        </button>
      </div>
    </details>
  );
}
