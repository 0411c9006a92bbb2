import { askJson } from '../../api/client';
import { impactOf, type ErrorGroup, type Example, type Impact } from '../../api/errors';
import { textAt, visible } from '../../api/values';
import { simpleName } from '../../parts/Failure';
import { about, count, shortened, time } from '../../parts/format';
import { LongText } from '../../parts/LongText';
import { Problem } from '../../parts/Parts';
import { StackTrace } from '../../parts/StackTrace';
import { topFrameOf } from '../../stack/parse';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, type View } from '../../state/url';
import { AS_STORED, isExceptionOf } from '../../trace/logged';
import { detailsIn, type OtlpTrace } from '../../trace/otlp';
import { spansOf } from './groupQuery';
import { WhoIsHit } from './WhoIsHit';

const STACK = 'exception.stacktrace';

interface Props {
  /** Of a group, or of several with commas between them. */
  id: string;
  /** The group, if the page has it already. */
  known?: ErrorGroup;
  /** A span with the error, if the page has one but not the group. */
  example?: Example;
  query: string;
  range: Range;
  view: View;
}

/** All about one group of errors: message, stack trace, times, examples, and who is affected. */
export function ErrorDetails({ id, known, example, query, range, view }: Props) {
  const { value: impact, failure } = useAnswer(
    (signal) => impactOf(id, query, range, signal),
    [id, query, range.start, range.end],
  );
  const group = known ?? impact?.group;
  return (
    <div class="error-details">
      <Exception group={group} example={example ?? group?.examples[0]} impact={impact} view={view} />
      {failure !== undefined && <Problem failure={failure} />}
      {impact ? (
        <WhoIsHit impact={impact} view={view} />
      ) : (
        failure === undefined && (
          <p class="hint older" role="status">
            Reading the requests …
          </p>
        )
      )}
    </div>
  );
}

/**
 * The stack trace of a span, or of its exception in a log record. Failing these, that of another span of its trace,
 * which names its service.
 */
async function stackOf(
  { traceID, spanID }: Example,
  error: { type?: string; message?: string },
  signal: AbortSignal,
): Promise<{ text: string; of?: string } | undefined> {
  const q = `{ event.${STACK} != nil || span.${STACK} != nil }`;
  const stacks = detailsIn(await askJson<OtlpTrace>(`api/v2/traces/${traceID}`, { ...AS_STORED, q }, signal)).map(
    (span) => {
      const values = [...span.attributes, ...span.events.flatMap(({ attributes }) => attributes)];
      const text = textAt(values, STACK) ?? '';
      const isSame =
        isExceptionOf(error, textAt(values, 'exception.type'), textAt(values, 'exception.message')) ||
        text.includes(`${error.type}: ${error.message}`); // as the cause of a wrapper
      const isOwn = span.id === spanID;
      return {
        text,
        of: isOwn || isSame ? undefined : (textAt(span.resource, 'service.name') ?? 'unnamed'),
        isOwn,
      };
    },
  );
  return stacks.find(({ isOwn }) => isOwn) ?? stacks.find(({ of }) => of === undefined) ?? stacks[0];
}

function Exception({
  group: all,
  example,
  impact,
  view,
}: {
  group?: ErrorGroup;
  example?: Example;
  impact?: Impact;
  view: View;
}) {
  const group = impact?.parts[0] ?? all;
  const { message: sent } = group?.examples.find(({ spanID }) => spanID === example?.spanID) ?? {};
  const stack = useAnswer(
    async (signal) => example && stackOf(example, { type: group?.exceptionType, message: sent }, signal),
    [example?.traceID, example?.spanID, group?.exceptionType],
  );
  const message = [group?.exceptionType, sent || group?.message].filter(Boolean).join(': ');
  const own = stack.value && example ? [{ ...example, ...stack.value }] : [];
  const stacks: (Example & { text: string; of?: string })[] = [...own, ...(impact?.stackTraces ?? [])];
  // The JVM drops the frames of an exception that is thrown often.
  const shown = stack.running ? own[0] : (stacks.find(({ text, of }) => !of && topFrameOf(text)) ?? stacks[0]);
  return (
    <section class="exception">
      {impact && impact.parts.length > 0 && <Parts groups={impact.parts} view={view} />}
      {group && !impact?.parts.length && !(message && shown?.text.startsWith(message)) && (
        <p class="full-message">
          <LongText text={message || 'No message'} />
        </p>
      )}
      {stack.failure !== undefined && <Problem failure={stack.failure} part="No stack trace" />}
      {shown?.of && (
        <p class="hint">{`The span has no stack trace. This one is from another span of its trace, in ${visible(shown.of)}.`}</p>
      )}
      {shown ? (
        <StackTrace text={shown.text} />
      ) : (
        stack.failure === undefined && (
          <p class={stack.running ? 'hint older' : 'hint'}>
            {stack.running ? 'Reading the stack trace …' : 'No stack trace was found.'}
          </p>
        )
      )}
      {all && <TopFrames stacks={stacks.filter(({ of }) => !of)} spans={spansOf(all, view)} />}
      {all && <Occurrences group={all} view={view} />}
    </section>
  );
}

function Parts({ groups, view }: { groups: ErrorGroup[]; view: View }) {
  return (
    <ul class="messages parts" aria-label="Groups of errors">
      {groups.map((group) => (
        <li>
          <a href={linkTo({ ...view, p: 'errors', group: group.id })}>
            <b>{`${about(group.estimated, group.requests.toLocaleString('en'))} ×`}</b>{' '}
            {visible(
              `${[simpleName(group.exceptionType), shortened(group.message, 120)].filter(Boolean).join(': ')} in ${group.service} ${group.operation}`,
            )}
          </a>
        </li>
      ))}
    </ul>
  );
}

/** Exceptions of one type and message share a group, even if unrelated code throws them. */
function TopFrames({ stacks, spans }: { stacks: (Example & { text: string })[]; spans: View }) {
  const byFrame = new Map<string, Example>();
  for (const stack of stacks) {
    const frame = topFrameOf(stack.text);
    if (frame && !byFrame.has(frame)) {
      byFrame.set(frame, stack);
    }
  }
  return byFrame.size < 2 ? null : (
    <>
      <h3 class="hint">{`Thrown in ${byFrame.size} places`}</h3>
      <ul class="messages top-frames">
        {[...byFrame].map(([frame, { traceID, spanID }]) => (
          <li>
            <code>{visible(frame)}</code>{' '}
            <a href={linkTo({ ...spans, p: 'trace', id: traceID, span: spanID })}>{`trace ${traceID}`}</a>
          </li>
        ))}
      </ul>
    </>
  );
}
function Occurrences({ group, view }: { group: ErrorGroup; view: View }) {
  const spans = spansOf(group, view);
  return (
    <dl>
      <dt>Seen</dt>
      <dd>
        {`from ${time(group.firstUnixMs)} to ${time(group.lastUnixMs)}, in `}
        <a href={linkTo(spans)}>{about(group.estimated, count(group.requests, 'trace'))}</a>
      </dd>
      <dt>Examples</dt>
      <dd class="examples">
        {group.examples.map(({ traceID, spanID, startUnixMs }) => (
          <a href={linkTo({ ...spans, p: 'trace', id: traceID, span: spanID })} title={`Trace ${traceID}`}>
            {time(startUnixMs).slice(-8)}
          </a>
        ))}
      </dd>
    </dl>
  );
}
