import { useMemo } from 'preact/hooks';

import { askJson } from '../../api/client';
import { SCAN_LIMIT, withHint } from '../../api/metrics';
import { END_OF_TIME, tracesOf, type FoundTrace, type SearchAnswer } from '../../api/search';
import { serverSettings } from '../../api/server';
import { suggest, type Suggestions } from '../../api/text';
import { visible } from '../../api/values';
import { time } from '../../parts/format';
import { Copy, Problem } from '../../parts/Parts';
import { stagesOf, written } from '../../query/stages';
import { translate } from '../../query/translate';
import { isPlain } from '../../query/typed';
import { useAnswer } from '../../state/answer';
import { typedIn } from '../../state/chosen';
import type { Range } from '../../state/range';
import { useClockSkew } from '../../state/serverClock';
import { currentView, linkChoosing, type View } from '../../state/url';
import { CURSOR_LASTS_MILLIS } from './following';
import { Clear } from './Clear';
import { newestFirst, Results, startMillis } from './Results';
import { withKnown } from './useSearch';

const OTLP_HTTP_PORT = 4318;
const DAY = 86400;
const LOOK_AGAIN_MILLIS = 2000;
const ELSEWHERE = 10;
/** If the server limits the range of a search, so many ranges are searched for the newest traces. */
const MOST_RANGES = 60;
/** A search that has missed a trace of its range is repeated only once in this time. */
const REPEAT_MILLIS = 15_000;

let repeatedAt = -Infinity;

/** `last` is the time of the newest match, in unix milliseconds. */
type Reason =
  | { kind: 'no spans'; port: number }
  | { kind: 'none then'; traces: FoundTrace[] }
  | { kind: 'none match'; advice?: Suggestions; last?: number };

async function newestOf(query: string, range: Range, signal: AbortSignal): Promise<number | undefined> {
  const [newest] = await tracesOf({ query: withHint(query || '{}', SCAN_LIMIT), range, limit: 1 }, signal);
  return newest && startMillis(newest);
}

/** The newest stored traces. They may be from any time, since any of the clocks may be wrong. */
async function newestAnywhere(signal: AbortSignal): Promise<FoundTrace[]> {
  const longest = (await serverSettings()).limits.searchSeconds || END_OF_TIME;
  let end = Math.min(END_OF_TIME, Math.ceil(Date.now() / 1000 + longest / 2));
  let found: FoundTrace[] = [];
  for (let i = 0; i < MOST_RANGES && end > 1 && found.length === 0; i++, end -= longest) {
    const range = { start: Math.max(1, end - longest), end };
    found = await tracesOf({ query: withKnown(''), range, limit: ELSEWHERE }, signal);
  }
  return found;
}

/** The traces that have just arrived, whatever their times. The cursor 0 would find only those of the last minutes. */
async function arrived(signal: AbortSignal): Promise<FoundTrace[]> {
  const parameters = { q: withKnown(''), limit: ELSEWHERE, cursor: 1 };
  return (await askJson<SearchAnswer>('api/search', parameters, signal)).traces ?? [];
}

/** Looks for similar queries that find something, and for an earlier match. */
async function advised(view: View, range: Range, signal: AbortSignal, show: (reason: Reason) => void): Promise<Reason> {
  const [query, now] = [view.q ?? '', Math.ceil(Date.now() / 1000)];
  show({ kind: 'none match' });
  const advice = await suggest(stagesOf(query).spans || '{ }', range, signal);
  if (range.start <= now - DAY) {
    return { kind: 'none match', advice };
  }
  show({ kind: 'none match', advice });
  const [day, typed] = [{ start: now - DAY, end: now }, typedIn(view)];
  const meant = isPlain(typed) ? (await translate(typed, day, signal)).query : query;
  return { kind: 'none match', advice, last: await newestOf(stagesOf(meant).spans, day, signal) };
}

/** Says why nothing was found, and what to do. While there are no spans at all, it waits for the first. */
export function NoResults({ view, range, onSpans }: { view: View; range: Range; onSpans(): void }) {
  const query = view.q ?? '';
  const skew = useClockSkew();
  const lookedAt = useMemo(() => ({ millis: -Infinity }), [query, range.start, range.end]);
  const { value: reason, failure } = useAnswer<Reason | undefined>(
    async (signal, show) => {
      const now = Date.now();
      if (lookedAt.millis < 0 && query && (await newestOf('{}', range, signal))) {
        return advised(view, range, signal, show);
      }
      // While the tab was hidden, spans may have moved to blocks.
      const traces = await (now - lookedAt.millis > CURSOR_LASTS_MILLIS ? newestAnywhere : arrived)(signal);
      lookedAt.millis = now;
      if (traces.length === 0) {
        return { kind: 'no spans', port: (await serverSettings()).otlpHttpPort ?? OTLP_HTTP_PORT };
      }
      const isInRange = (trace: FoundTrace) => startMillis(trace) >= 1000 * range.start && !isAhead(trace);
      if (!view.end && traces.some(isInRange) && performance.now() - repeatedAt > REPEAT_MILLIS) {
        repeatedAt = performance.now();
        onSpans();
        return undefined;
      }
      return { kind: 'none then', traces: newestFirst(traces) };
    },
    [lookedAt],
    { inBackground: true, interimAfterMillis: 0, every: (known) => known?.kind === 'no spans' && LOOK_AGAIN_MILLIS },
  );
  // Advice is optional.
  if (!reason) {
    return failure === undefined ? null : (
      <Problem failure={failure} part="No traces in this time, and other times were not searched" />
    );
  }
  if (reason.kind === 'no spans') {
    return <FirstSpan port={reason.port} />;
  }
  if (reason.kind === 'none then') {
    const newest = reason.traces[0]!;
    return (
      <>
        <div class="nothing">
          <h1>No traces in this time</h1>
          <p>
            {`The newest trace is from ${time(startMillis(newest))}.`}
            {isAhead(newest) && " That is in the future: the application's clock differs from this browser's."}
          </p>
          <a class="button" href={hourAround(startMillis(newest), skew)}>
            Show the hour around it
          </a>
        </div>
        <Results traces={reason.traces} view={{}} />
        <Clear />
      </>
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

function isAhead(trace: FoundTrace): boolean {
  return startMillis(trace) > Date.now() + 1000;
}

/** A block never ends much later than the server's clock says, so the range reaches back to a clock that is behind. */
function hourAround(millis: number, skew = 0): string {
  const earliest = Math.min(millis, skew < 0 ? millis + skew : Infinity, Date.now());
  const [start, end] = [Math.max(1, Math.floor(earliest / 1000) - 1800), Math.ceil(millis / 1000) + 1800];
  return linkChoosing({ since: undefined, start: String(start), end: String(end) });
}

function FirstSpan({ port }: { port: number }) {
  const { needsToken = false, otlpHttpIsLocal } = useAnswer(serverSettings, []).value ?? {};
  const isLocal = ['localhost', '127.0.0.1', '[::1]'].includes(location.hostname);
  // Other machines reach a receiver on localhost only through the proxy that shows this page.
  const endpoint = otlpHttpIsLocal && !isLocal ? location.origin : `http://${location.hostname}:${port}`;
  // The tenant comes from the URL, and ends up in a shell command.
  const tenant = currentView().tenant?.replace(/[^\w.-].*/s, '');
  const one = useMemo(() => oneSpan(endpoint, tenant, needsToken), [endpoint, needsToken]);
  const headers = [tenant && `X-Scope-OrgID=${tenant}`, needsToken && 'Authorization=Bearer%20$TEMPO_TOKEN'];
  const variables = [
    'SERVICE_NAME=my-service',
    `EXPORTER_OTLP_ENDPOINT=${endpoint}`,
    'EXPORTER_OTLP_PROTOCOL=http/protobuf',
    ...(headers.some(Boolean) ? [`EXPORTER_OTLP_HEADERS=${headers.filter(Boolean).join(',')}`] : []),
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
      {needsToken && (
        <p>
          Set <code>TEMPO_TOKEN</code> first, to a token with the role <code>write</code>.
        </p>
      )}
      {isLocal && (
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
        The first trace appears here by itself. To see a saved one, drop its file on this page.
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

function oneSpan(endpoint: string, tenant: string | undefined, needsToken: boolean): string {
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
  const token = needsToken ? ' -H "Authorization: Bearer $TEMPO_TOKEN"' : '';
  return `curl ${endpoint}/v1/traces -H 'Content-Type: application/json'${header}${token} -d '${JSON.stringify(body)}'`;
}
