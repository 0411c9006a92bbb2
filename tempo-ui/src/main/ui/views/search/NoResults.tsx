import { useEffect, useState } from 'preact/hooks';

import { SCAN_LIMIT, withHint } from '../../api/metrics';
import { tracesOf } from '../../api/search';
import { serverSettings } from '../../api/server';
import { suggest, type Suggestions } from '../../api/text';
import { visible } from '../../api/values';
import { time } from '../../parts/format';
import { Copy } from '../../parts/Parts';
import { stagesOf, written } from '../../query/stages';
import { pause } from '../../state/clock';
import type { Range } from '../../state/range';
import { currentView, linkChoosing, type View } from '../../state/url';
import { startMillis } from './Results';

const REACHES_BACK = 7 * 86400;
const OTLP_HTTP_PORT = 4318;
const DAY = 86400;
const LOOK_AGAIN_MILLIS = 2000;

/** Times are those of the newest trace, in unix milliseconds. */
type Reason =
  | { kind: 'no spans'; port: number }
  | { kind: 'none then'; newest: number }
  | { kind: 'none match'; advice?: Suggestions; last?: number };

async function newestOf(query: string, range: Range, signal: AbortSignal): Promise<number | undefined> {
  const [newest] = await tracesOf({ query: withHint(query || '{}', SCAN_LIMIT), range, limit: 1 }, signal);
  return newest && startMillis(newest);
}

/** Says why nothing was found, and what to do. While there are no spans at all, it waits for the first. */
export function NoResults({ view, range, onSpans }: { view: View; range: Range; onSpans(): void }) {
  const [reason, setReason] = useState<Reason>();
  const query = view.q ?? '';
  useEffect(() => {
    const control = new AbortController();
    const { signal } = control;

    const look = async (): Promise<void> => {
      const now = Math.ceil(Date.now() / 1000);
      if (query && (await newestOf('{}', range, signal))) {
        setReason({ kind: 'none match' });
        setReason({ kind: 'none match', advice: await suggest(stagesOf(query).spans || '{ }', range, signal) });
        const last =
          range.start > now - DAY
            ? await newestOf(stagesOf(query).spans, { start: now - DAY, end: now }, signal)
            : undefined;
        setReason((known) => (known?.kind === 'none match' ? { ...known, last } : known));
        return;
      }
      const newest = await newestOf('{}', { start: now - REACHES_BACK + 60, end: now }, signal);
      if (newest === undefined) {
        setReason({ kind: 'no spans', port: (await serverSettings()).otlpHttpPort ?? OTLP_HTTP_PORT });
        await pause(LOOK_AGAIN_MILLIS);
        await look();
      } else if (newest / 1000 >= range.start && !view.end) {
        onSpans();
      } else {
        setReason({ kind: 'none then', newest });
      }
    };
    look().catch(() => {});
    return () => {
      control.abort();
    };
  }, [query, range.start, range.end]);
  if (!reason) {
    return null;
  }
  if (reason.kind === 'no spans') {
    return <FirstSpan port={reason.port} />;
  }
  if (reason.kind === 'none then') {
    return (
      <div class="nothing">
        <h1>No traces in this time</h1>
        <p>{`The newest trace is from ${time(reason.newest)}.`}</p>
        <a class="button" href={hourAround(reason.newest)}>
          Show the hour around it
        </a>
      </div>
    );
  }
  const { advice, last } = reason;
  return (
    <div class="nothing">
      <h1>No span matches</h1>
      <p>There are traces in this time, but none with all that the query asks for.</p>
      {advice && <Advice {...advice} view={view} />}
      {last !== undefined && <p>{`The last match is from ${time(last)}.`}</p>}
      {last !== undefined && (
        <a class="button" href={hourAround(last)}>
          Show the hour around it
        </a>
      )}{' '}
      <a class="button" href={linkChoosing({ q: undefined })}>
        Show all traces
      </a>{' '}
      {last === undefined && !view.end && view.since !== '7d' && (
        <a class="button" href={linkChoosing({ since: '7d' })}>
          Search the last 7 days
        </a>
      )}
    </div>
  );
}

function Advice({ notes, suggestions, view }: Suggestions & { view: View }) {
  const link = (spans: string, label = spans) => (
    <a class="chip" href={linkChoosing({ q: written({ ...stagesOf(view.q ?? ''), spans }) })}>
      <code>{visible(label)}</code>
    </a>
  );
  const fewer = suggestions.filter(({ kind }) => kind === 'without');
  return (
    <>
      {notes.map((note) => (
        <p>{visible(note)}</p>
      ))}
      {suggestions
        .filter(({ kind }) => kind !== 'without')
        .map(({ kind, query }) => (
          <p class="correction">
            {kind === 'same_trace' ? 'They match in different spans of the same trace:' : 'Did you mean'}
            {link(query)}
          </p>
        ))}
      {fewer.length > 0 && (
        <p class="fewer">Some match without {fewer.map(({ query, leftOut }) => link(query, leftOut))}</p>
      )}
    </>
  );
}

function hourAround(millis: number): string {
  const [start, end] = [Math.floor(millis / 1000) - 1800, Math.ceil(millis / 1000) + 1800];
  return linkChoosing({ since: undefined, start: String(start), end: String(end) });
}

function FirstSpan({ port }: { port: number }) {
  const endpoint = `http://${location.hostname}:${port}`;
  // The tenant comes from the URL, and ends up in a shell command.
  const tenant = currentView().tenant?.replace(/[^\w.-].*/s, '');
  const [one] = useState(() => oneSpan(endpoint, tenant));
  const variables = [
    'SERVICE_NAME=my-service',
    `EXPORTER_OTLP_ENDPOINT=${endpoint}`,
    'EXPORTER_OTLP_PROTOCOL=http/protobuf',
    ...(tenant ? [`EXPORTER_OTLP_HEADERS=X-Scope-OrgID=${tenant}`] : []),
    'METRICS_EXPORTER=none',
  ];
  return (
    <div class="nothing first">
      <h1>Waiting for the first span</h1>
      <p>
        Start an application with OpenTelemetry and these settings. This server takes no metrics, so the last one
        switches their export off.
      </p>
      <Command text={variables.map((variable) => `export OTEL_${variable}`).join('\n')} />
      {['localhost', '127.0.0.1', '[::1]'].includes(location.hostname) && (
        <p>
          From another machine or a container, put this machine's address in place of <code>{location.hostname}</code>,
          and start the server with <code>-distributor.receivers.otlp.http.endpoint=0.0.0.0:{port}</code>.
        </p>
      )}
      <p>Or send a single span:</p>
      <Command text={one} />
      <p>
        To look around first, stop this server and start it with the command <code>demo</code>. An example shop then
        sends traces.
      </p>
      <Command text="java -jar tempo.jar demo" />
      <p class="hint" role="status">
        The first trace appears here by itself.
      </p>
    </div>
  );
}

function Command({ text }: { text: string }) {
  return (
    <div class="command">
      <pre>{text}</pre>
      <Copy text={text} label="Copy the command">
        Copy
      </Copy>
    </div>
  );
}

function oneSpan(endpoint: string, tenant: string | undefined): string {
  const hex = (bytes: number) =>
    Array.from(crypto.getRandomValues(new Uint8Array(bytes)), (b) => b.toString(16).padStart(2, '0')).join('');
  const end = BigInt(Date.now()) * 1_000_000n;
  const span = {
    traceId: hex(16),
    spanId: hex(8),
    name: 'hello',
    kind: 2,
    startTimeUnixNano: String(end - 42_000_000n),
    endTimeUnixNano: String(end),
  };
  const resource = { attributes: [{ key: 'service.name', value: { stringValue: 'shell' } }] };
  const body = { resourceSpans: [{ resource, scopeSpans: [{ spans: [span] }] }] };
  const header = tenant ? ` -H 'X-Scope-OrgID: ${tenant}'` : '';
  return `curl ${endpoint}/v1/traces -H 'Content-Type: application/json'${header} -d '${JSON.stringify(body)}'`;
}
