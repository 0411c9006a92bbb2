import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';

import { NO_ROOT, requestOf, type FoundSpan, type FoundTrace } from '../../api/search';
import { textAt, textOf, visible } from '../../api/values';
import { Failure, outcomeLabel } from '../../parts/Failure';
import { count, duration, isToday, shortened, time } from '../../parts/format';
import { Service } from '../../parts/Parts';
import {
  conditionsOf,
  filterOf,
  FULL_SERVICE,
  isFailure,
  isWords,
  splitExclusion,
  wantsTraces,
} from '../../query/conditions';
import { marksFor } from '../../query/marks';
import { stagesOf } from '../../query/stages';
import { linkTo, type View } from '../../state/url';
import { ColumnNames } from './Columns';
import { headingOf, isOf, KNOWN, readerOf, serviceOfSpan, type FieldValue } from './fields';
import { folded } from './folding';

const MOST_SERVICES = 3;
/** A request's own duration is shown if it is less than this share of its trace's. */
const OUTLASTED = 0.8;
/** The fields that the line of a cause already tells. */
const OF_ERROR = /^(span:|statusMessage$|exception\.(type|message)$|error\.type$)/;

export function newestFirst(traces: FoundTrace[]): FoundTrace[] {
  return [...traces].sort((a, b) => (BigInt(a.startTimeUnixNano) < BigInt(b.startTimeUnixNano) ? 1 : -1));
}

export function startMillis(trace: FoundTrace): number {
  return Number(BigInt(trace.startTimeUnixNano) / 1_000_000n);
}

export function nanosOf(trace: FoundTrace): number {
  return Number(trace.durationNanos ?? 1e6 * (trace.durationMs ?? 0));
}

/** The nanoseconds of the root span, without work that outlasts it; undefined if it is missing. */
export function requestNanosOf({ request }: FoundTrace): number | undefined {
  return request?.durationNanos === undefined ? undefined : Number(request.durationNanos);
}

/** Whether the request failed, rather than was refused or got over its errors. */
export function hasFailed(trace: FoundTrace): boolean {
  return trace.outcome === 'failed';
}

/** SDKs export every five seconds, each process at its own time. A missing root hints at a longer delay. */
const ARRIVING_MILLIS = { withRoot: 7000, without: 30_000 };

/** Whether a trace ended so recently that some of its spans may not have been sent yet. */
export function isArriving(trace: FoundTrace): boolean {
  const age = (trace.askedAt ?? Date.now()) - startMillis(trace) - nanosOf(trace) / 1e6;
  return Math.abs(age) < ARRIVING_MILLIS[trace.rootServiceName === NO_ROOT ? 'without' : 'withRoot'];
}

/**
 * Whether a query asks only for failed spans. The cause is more informative than some of these, and the trace view
 * marks them anyway.
 */
function onlyFailed(query: string): boolean {
  return stagesOf(query).columns.length === 0 && (filterOf(query)?.every(isFailure) ?? false);
}

/** Whether a query only names where spans ran, such as their service. Any of these spans is then no better than another. */
function onlyPlaces(query: string): boolean {
  const { spans, columns } = stagesOf(query);
  return (
    columns.length === 0 &&
    (conditionsOf(splitExclusion(spans).rest)?.every(
      ({ field, operator }) => operator === '=' && (field.startsWith('resource.') || field === FULL_SERVICE),
    ) ??
      false)
  );
}

/** Whether the cause is only the status of the request itself, which its row already shows. */
function isOnlyStatus(trace: FoundTrace): boolean {
  const { cause, rootStatusCode, rootTraceName } = trace;
  const { service, name } = requestOf(trace);
  return (
    cause?.message === `HTTP ${rootStatusCode}` &&
    !cause.exceptionType &&
    !cause.peer &&
    !cause.waitingFor &&
    cause.serviceName === service &&
    [name, rootTraceName].includes(cause.name)
  );
}

/** A link to a trace that highlights the search's matches in it. */
export function traceLink(trace: FoundTrace, view: View, span?: string): string {
  return linkTo({
    ...view,
    p: 'trace',
    id: trace.traceID.padStart(32, '0'),
    find: onlyPlaces(view.q ?? '') ? undefined : marksFor(view.q ?? ''),
    span,
  });
}

interface Props {
  traces: FoundTrace[];
  view: View;
  /** Ids of traces to be compared. */
  chosen?: string[];
  /** If absent, traces cannot be selected. */
  onChoose?(ids: string[]): void;
  /** Called with the URL of a link before it is followed. */
  onOpen?(link: string): void;
}

/** The list of results. */
export function Results({ traces, view, chosen = [], onChoose, onOpen }: Props) {
  const choose = (id: string) =>
    onChoose?.(chosen.includes(id) ? chosen.filter((one) => one !== id) : [...chosen, id].slice(-2));
  const longest = traces.reduce((most, trace) => Math.max(most, nanosOf(trace)), 1);
  const query = view.q ?? '';
  const { columns } = stagesOf(query);
  const [unfolded, setUnfolded] = useState(false);
  const fold = useMemo(() => folded(traces, query), [traces, query]);
  const shown = unfolded ? traces : fold.shown;
  const hidden = [
    fold.background > 0 && `${count(fold.background, 'trace')} of work in the background`,
    fold.jobs > fold.runs.size && `${count(fold.jobs - fold.runs.size, 'more run')} of jobs`,
  ].filter(Boolean);
  const serviceOf = serviceNamer(shown);
  return (
    <div
      class={`results${onChoose ? '' : ' fixed'}${traces.every((trace) => isToday(startMillis(trace))) ? '' : ' dated'}`}
    >
      <div class="headings" aria-hidden="true">
        <span>Start</span>
        <span>Trace</span>
        <span>Duration</span>
        <span class="many">Spans</span>
        <span class="services">Services</span>
      </div>
      {columns.length > 0 && <ColumnNames columns={columns} />}
      <ol
        class="found"
        style={{ '--columns': String(columns.length) }}
        onKeyDown={moveFocus}
        onClick={({ target }) => onOpen?.((target as Element).closest('a')?.getAttribute('href') ?? '')}
      >
        {shown.map((trace) => (
          <li key={trace.traceID}>
            {onChoose && (
              <label class="choose" title="Compare">
                <input
                  type="checkbox"
                  aria-label={`Compare ${visible(requestOf(trace).name)} of ${time(startMillis(trace), true)}`}
                  checked={chosen.includes(trace.traceID)}
                  onChange={() => choose(trace.traceID)}
                />
              </label>
            )}
            <Row
              trace={trace}
              service={serviceOf(trace)}
              longest={longest}
              runs={unfolded ? undefined : fold.runs.get(trace.traceID)}
              view={view}
            />
            {trace.cause && !isOnlyStatus(trace) && (
              <a class="cause" href={traceLink(trace, view, trace.cause.spanID)}>
                <Failure origin={trace.cause} label={outcomeLabel(trace)} />
              </a>
            )}
            {!wantsTraces(query) && !onlyPlaces(query) && !(trace.cause && onlyFailed(query)) && (
              <Matches trace={trace} view={view} />
            )}
          </li>
        ))}
      </ol>
      {shown.length < traces.length && (
        <button
          type="button"
          class="quiet"
          title="Lone calls and connections, which nobody asked for, and runs of a job that ended like the one that is listed"
          onClick={() => setUnfolded(true)}
        >
          {`Show ${hidden.join(' and ')}`}
        </button>
      )}
    </div>
  );
}

/** Names the first service of each trace; with its namespace, if another one in the list shares its name. */
function serviceNamer(traces: FoundTrace[]): (trace: FoundTrace) => string {
  const fullNames = new Map<string, Set<string | undefined>>();
  for (const trace of traces) {
    const { service } = requestOf(trace);
    fullNames.set(service, (fullNames.get(service) ?? new Set<string | undefined>()).add(trace.request?.fullService));
  }
  return (trace) => {
    const { service } = requestOf(trace);
    return (fullNames.get(service)!.size > 1 && trace.request?.fullService) || service;
  };
}

/** The arrow keys go from one result to the next. */
function moveFocus(event: JSX.TargetedKeyboardEvent<HTMLElement>): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const links = [...event.currentTarget.querySelectorAll('a')];
  const at = links.findIndex((link) => link === document.activeElement);
  if (step && at >= 0) {
    event.preventDefault();
    links[at + step]?.focus();
  }
}

interface RowProps {
  trace: FoundTrace;
  service: string;
  longest: number;
  /** How many runs of a job the row stands for. */
  runs: number | undefined;
  view: View;
}

function Row({ trace, service, longest, runs, view }: RowProps) {
  const stats = Object.entries(trace.serviceStats ?? {}).sort(
    ([, a], [, b]) => (b.spanCount ?? 0) - (a.spanCount ?? 0),
  );
  const spans = stats.reduce((sum, [, { spanCount = 0 }]) => sum + spanCount, 0);
  const errors = stats.reduce((sum, [, { errorCount = 0 }]) => sum + errorCount, 0);
  const { service: first, name, path } = requestOf(trace);
  const others = stats.map(([name]) => name).filter((name) => name !== first);
  const own = requestNanosOf(trace) ?? Infinity;
  return (
    <a href={traceLink(trace, view)}>
      <time>{time(startMillis(trace), true)}</time>
      <span class="what">
        <Service name={service || 'unnamed'} /> <b>{visible(name)}</b>
        {path && <span class="path">{visible(path)}</span>}
        {hasFailed(trace) ? (
          <span class="badge">{trace.rootStatusCode ? `failed · ${trace.rootStatusCode}` : 'failed'}</span>
        ) : (
          trace.rootStatusCode && (
            <span class="hint" title="HTTP status">
              {trace.rootStatusCode}
            </span>
          )
        )}
        {!trace.cause && errors > 0 && (
          <span class="badge handled" title={visible(trace.otherErrors?.[0]?.message ?? '')}>
            {count(trace.otherErrorCount ?? errors, trace.outcome === 'handled' ? 'handled error' : 'error')}
          </span>
        )}
        {runs !== undefined && <span class="runs">{`job · ${count(runs, 'run')}`}</span>}
        {runs === undefined && trace.rootServiceName === NO_ROOT && isArriving(trace) && (
          <em class="arriving" title="Applications send their spans every few seconds, so some may still be missing">
            still arriving
          </em>
        )}
      </span>
      <span class="long">
        <i style={{ width: `calc((100% - 5.5em) * ${nanosOf(trace) / longest})` }} />
        <span>{duration(nanosOf(trace))}</span>
        {own < OUTLASTED * nanosOf(trace) && (
          <span class="request" title="The request itself; other work in its trace went on after it">
            {`request ${duration(own)}`}
          </span>
        )}
      </span>
      <span class="many">
        {spans.toLocaleString('en')}
        <span class="unseen"> spans</span>
      </span>
      <span class="services" title={visible([first, ...others].join(', '))}>
        {others.slice(0, MOST_SERVICES).map((name) => (
          <Service name={name || 'unnamed'} />
        ))}
        {others.length > MOST_SERVICES && <span>{`+${others.length - MOST_SERVICES}`}</span>}
      </span>
    </a>
  );
}

/** The field that spans are grouped by, or an aggregate of a group. */
export function groupName(key: string): string {
  return key.replace(/^by\((.*)\)$/, '$1');
}

function cellText(value: FieldValue): string {
  return typeof value === 'number' ? duration(value) : visible(textOf(value));
}

/**
 * The matching spans, with the values of the columns and of the fields that the query compares. Without columns, one
 * span represents all.
 */
function Matches({ trace, view }: { trace: FoundTrace; view: View }) {
  const { columns } = stagesOf(view.q ?? '');
  const readers = columns.map((column) => readerOf(column, view.q ?? ''));
  // Values that the query itself fixes are not shown.
  const equal = (filterOf(view.q ?? '') ?? []).filter(({ operator }) => operator === '=').map(({ field }) => field);
  const isKnown = (key: string) =>
    [...KNOWN, 'nestedSetParent', ...columns, ...equal].some((field) => isOf(key, field));
  const { name, path = '' } = requestOf(trace);
  const isRoot = (span: FoundSpan) =>
    span.name === trace.rootTraceName && serviceOfSpan(span) === trace.rootServiceName;
  // How many spans have a word is of no interest.
  const isOfWords = conditionsOf(splitExclusion(stagesOf(view.q ?? '').spans).rest)?.every(isWords);
  const isInRow = (value: string) => [path, name, ...name.split(' ')].includes(value);
  // A single span without values says nothing new if the lines above show it: as the trace, or as its cause.
  const repeats = ({ spans = [], matched = 0, attributes = [] }: NonNullable<FoundTrace['spanSets']>[number]) =>
    columns.length === 0 &&
    (matched === 1 || isOfWords) &&
    attributes.length === 0 &&
    spans.some((span) =>
      span.spanID === trace.cause?.spanID
        ? (span.attributes ?? []).every(({ key }) => isKnown(key) || OF_ERROR.test(key))
        : isRoot(span) && (span.attributes ?? []).every(({ key, value }) => isKnown(key) || isInRow(textOf(value))),
    );
  const showsOnlyValues = (span: FoundSpan) =>
    isOfWords && columns.length === 0 && isRoot(span) && span.attributes?.some(({ key }) => !isKnown(key));
  return (trace.spanSets ?? [])
    .filter((one) => !repeats(one))
    .map(({ spans = [], matched = 0, attributes = [] }) => (
      <ul class="matches">
        {attributes.length > 0 && (
          <li class="rest">
            {attributes.map(({ key, value }) => visible(`${groupName(key)} = ${textOf(value)}`)).join(', ')}
          </li>
        )}
        {(columns.length > 0 ? spans : spans.slice(0, 1)).map((span, i, shown) => (
          <li key={span.spanID}>
            <a
              href={traceLink(trace, view, span.spanID)}
              class={textAt(span.attributes, 'status') === 'error' ? 'wrong' : undefined}
            >
              <span class="what">
                {!showsOnlyValues(span) && (
                  <>
                    <Service name={serviceOfSpan(span) || 'unnamed'} />
                    <span>{visible(span.name ?? span.spanID)}</span>
                    <span class="took">{duration(Number(span.durationNanos ?? 0))}</span>
                    {i === shown.length - 1 && matched > shown.length && (
                      <span class="took more">{`and ${(matched - shown.length).toLocaleString('en')} more`}</span>
                    )}
                  </>
                )}
                {(span.attributes ?? [])
                  .filter(({ key }) => !isKnown(key))
                  .map(({ key, value }) => (
                    <code>{visible(`${key}=${shortened(textOf(value).replace(/\s+/g, ' '), 84)}`)}</code>
                  ))}
              </span>
              {columns.map((column, at) => {
                const text = cellText(readers[at]!(trace, span));
                return (
                  <span class="value" data-name={headingOf(column, columns)} title={shortened(text, 500)}>
                    {text}
                  </span>
                );
              })}
            </a>
          </li>
        ))}
      </ul>
    ));
}
