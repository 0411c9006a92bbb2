import { LINK_HOURS, linkedSpans, linkingTo, MOST_LINKS, targetsOf, type LinkedSpan } from '../../api/links';
import { requestOf } from '../../api/search';
import { visible } from '../../api/values';
import { Failure } from '../../parts/Failure';
import { count, duration, shortened } from '../../parts/format';
import { Service } from '../../parts/Parts';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo } from '../../state/url';
import { CONSUMER, endOf, idOf, PRODUCER, type Trace } from '../../trace/model';
import type { OpenTrace } from '../../trace/openTrace';
import type { Details } from '../../trace/otlp';
import { Fields } from './Fields';

const SKEW_SECONDS = 60;
/** Keeps the arrow keys from starting a search for each span that they pass. */
const PAUSE_MS = 250;

function rangeAround(trace: Trace, place: number): Range {
  const start = Number(trace.start / 1_000_000_000n);
  return { start: Math.max(1, start - SKEW_SECONDS), end: start + Math.ceil(endOf(trace, place) / 1e9) + SKEW_SECONDS };
}

/** The spans that link to a span, or to any span of a trace that sends messages. */
function useLinking({ id, trace, inFile }: OpenTrace, place?: number): Answer<LinkedSpan[]> {
  return useAnswer(
    async (signal) => {
      if (inFile.length > 0 || (place === undefined && !trace.kind.includes(PRODUCER))) {
        return [];
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
      const { start, end } = rangeAround(trace, place ?? 0);
      return linkedSpans(
        linkingTo(id, place === undefined ? undefined : idOf(trace, place)),
        { start, end: end + 3600 * LINK_HOURS },
        signal,
      );
    },
    [id, trace.count, place],
  );
}

/** Says so if a message of this trace failed later, in another trace. */
export function FailedConsumers({ open }: { open: OpenTrace }) {
  const failed = useLinking(open).value?.find(({ trace }) => trace.outcome === 'failed')?.trace;
  return failed?.cause ? (
    <a class="cause" href={linkTo({ p: 'trace', id: failed.traceID, span: failed.cause.spanID })}>
      <Failure origin={failed.cause} label="A linked trace failed" />
    </a>
  ) : null;
}

/** The spans that link to a span, such as the consumers of its message. */
export function LinksToSpan({ open, place }: { open: OpenTrace; place: number }) {
  const { value: spans = [], failure, running } = useLinking(open, place);
  if (failure instanceof Error) {
    return <p class="hint">{`Links to this span are not known: ${visible(failure.message)}`}</p>;
  }
  if (running || (spans.length === 0 && (open.trace.kind[place] !== PRODUCER || open.trace.below[place]! > 0))) {
    return null;
  }
  const all = {
    q: linkingTo(open.id, idOf(open.trace, place)),
    start: String(rangeAround(open.trace, place).start),
    end: String(Math.ceil(Date.now() / 1000)),
  };
  return (
    <section>
      <h3>{`Linked from ${spans.length >= MOST_LINKS ? 'at least ' : ''}${count(spans.length, 'span')}`}</h3>
      {spans.map((span) => (
        <Linked span={span} waited={waitOf(open.trace, place, span, true)} />
      ))}
      <p class="hint">
        {`Within ${LINK_HOURS} hours. `}
        <a href={linkTo(all)}>Search until now</a>
      </p>
    </section>
  );
}

/** The links of a span, each with the name of the span that it leads to if that is stored. */
export function LinksOfSpan({ open, place, links }: { open: OpenTrace; place: number; links: Details['links'] }) {
  const { value: targets } = useAnswer((signal) => targetsOf(links, rangeAround(open.trace, place), signal), [links]);
  return (
    <section>
      <h3>{count(links.length, 'link')}</h3>
      {links.map(({ traceId, spanId, attributes }) => {
        const target = targets?.find((one) => one.spanId === spanId && traceId.endsWith(one.trace.traceID));
        return (
          <>
            {target ? (
              <Linked span={target} waited={waitOf(open.trace, place, target, false)} />
            ) : (
              <p class="link">
                <a href={linkTo({ p: 'trace', id: traceId, span: spanId })}>{`Trace ${traceId.slice(0, 12)}…`}</a>
              </p>
            )}
            {attributes.length > 0 && <Fields attributes={attributes} scope="link" />}
          </>
        );
      })}
    </section>
  );
}

/** The nanoseconds from the end of a message's sender to the start of its consumer; 0 for other links. */
function waitOf(trace: Trace, place: number, other: LinkedSpan, isSender: boolean): number {
  if (!other.isMessaging && trace.kind[place] !== (isSender ? PRODUCER : CONSUMER)) {
    return 0;
  }
  return isSender
    ? Number(other.start - trace.start) - endOf(trace, place)
    : trace.from[place]! - Number(other.end - trace.start);
}

function Linked({ span: { trace, spanId, service, name }, waited }: { span: LinkedSpan; waited: number }) {
  const request = requestOf(trace).name;
  return (
    <p class="link">
      <a href={linkTo({ p: 'trace', id: trace.traceID, span: spanId })} title={`Trace ${trace.traceID}`}>
        <Service name={service || 'unnamed'} /> {visible(name)}
      </a>{' '}
      {request !== name && <span class="hint">{`in ${visible(request)} `}</span>}
      {waited > 0 && <span class="hint">{`waited ${duration(waited)} `}</span>}
      <span class={trace.outcome === 'failed' ? 'badge' : 'badge handled'}>{trace.outcome ?? 'no errors'}</span>{' '}
      {visible(shortened(trace.cause?.message ?? '', 120))}
    </p>
  );
}
