import type { RefObject } from 'preact';

import { visible } from '../../api/values';
import { count, duration } from '../../parts/format';
import { currentSettings } from '../../state/settings';
import type { Annotation, Annotations } from '../../trace/annotations';
import { after, endOf, positionIn, type Trace } from '../../trace/model';
import type { Folding, Rows } from '../../trace/rows';
import { shareOf, type Window } from '../../trace/timeAxis';
import { Bar, Beside, JoinedParts, Took } from './Bars';
import { SpanTree, type SpanRow } from './SpanTree';

interface Props {
  trace: Trace;
  rows: Rows;
  folding: Folding;
  window: Window;
  /** The position of the span whose details are shown; -1 if there is none. */
  selected: number;
  /** Span positions, ascending. */
  matches: ArrayLike<number>;
  errors: ArrayLike<number>;
  annotations: Annotations | undefined;
  inView: RefObject<HTMLElement>;
  /** Whether to mark the critical path. */
  path: boolean;
  onSelect(place: number): void;
  /** Folds or unfolds the span or run of a row. */
  onTurn(row: number): void;
}

/** The spans of a trace with a bar for the time that each took. */
export function Waterfall(props: Props) {
  const { trace, window, matches, errors, annotations, path } = props;
  // Folded spans are counted too.
  const countOf = (places: ArrayLike<number>, { place, end }: SpanRow) =>
    positionIn(places, end) - positionIn(places, place);
  return (
    <SpanTree
      {...props}
      title="Time"
      first={matches[0]}
      stateOf={(row) =>
        `${countOf(matches, row) > 0 ? 'match' : ''} ${row.run < 0 && errors[positionIn(errors, row.place)] === row.place ? 'failed' : ''}`
      }
      marksOf={(row) => (
        <>
          <Errors errors={countOf(errors, row)} />
          {row.run < 0 && <About annotation={annotations?.spans[row.place]} events={trace.events[row.place]!} />}
        </>
      )}
      timesOf={(row, label) => (
        <>
          {row.run < 0 ? (
            <SpanBar trace={trace} window={window} place={row.place} label={label} />
          ) : (
            <RunBars trace={trace} window={window} run={row.run} label={label} />
          )}
          {row.run < 0 &&
            annotations?.spans[row.place]?.events.map(({ name, after }) => (
              <EventMark window={window} name={name} at={trace.from[row.place]! + after} />
            ))}
          {path && <Waits trace={trace} window={window} row={row} />}
        </>
      )}
      causes={[matches, errors, annotations, path, currentSettings().nanos]}
    />
  );
}

function Errors({ errors }: { errors: number }) {
  return errors === 0 ? null : (
    <span class="cross" role="img" aria-label={errors === 1 ? 'error' : count(errors, 'error')}>
      {errors === 1 ? '✕' : `✕ ${errors.toLocaleString('en')}`}
    </span>
  );
}

/** A span's annotation or failure message. In a large trace, only the number of its events is known. */
export function About({ annotation, events }: { annotation: Annotation | undefined; events: number }) {
  const text = visible(
    annotation ? annotation.failure || annotation.about : events > 0 ? `◆ ${count(events, 'event')}` : '',
  );
  return text === '' ? null : (
    <span class={annotation?.failure ? 'about wrong' : 'about'} title={text}>
      {text}
    </span>
  );
}

function EventMark({ window, name, at }: { window: Window; name: string; at: number }) {
  const left = 100 * shareOf(window, at);
  return left < 0 || left > 100 ? null : (
    <i
      class="mark"
      role="img"
      aria-label={`Event ${visible(name)}`}
      title={visible(name)}
      style={{ left: `${left}%` }}
    />
  );
}

/** The part outside the parent span is hatched. */
function SpanBar({ trace, window, place, label }: { trace: Trace; window: Window; place: number; label: number }) {
  const [from, to] = [trace.from[place]!, endOf(trace, place)];
  const above = trace.parent[place]!;
  const [first, last] = above < 0 ? [from, to] : [trace.from[above]!, endOf(trace, above)];
  return (
    <>
      <Bar window={window} kind="bar" from={from} to={to} />
      {from < first && <Bar window={window} kind="beyond" from={from} to={Math.min(first, to)} />}
      {to > last && <Bar window={window} kind="beyond" from={Math.max(last, from)} to={to} />}
      <Took window={window} from={from} to={to} label={label} />
    </>
  );
}

/** A bar for each of the equal spans. */
function RunBars({ trace, window, run, label }: { trace: Trace; window: Window; run: number; label: number }) {
  const joined = new JoinedParts(window);
  for (let place = trace.runs.first[run]!; place < trace.runs.end[run]!; place = after(trace, place)) {
    joined.add(trace.from[place]!, endOf(trace, place));
  }
  const bars = joined.parts;
  return (
    <>
      {bars.map((part) => (
        <Bar window={window} kind="bar" {...part} />
      ))}
      <Beside window={window} from={bars[0]!.from} to={bars.at(-1)!.to} label={label}>
        {`${duration(trace.runs.total[run]!)} in all`}
      </Beside>
    </>
  );
}

/** The critical path segments of a row's spans. */
function Waits({ trace: { path }, window, row }: { trace: Trace; window: Window; row: SpanRow }) {
  const first = positionIn(path.place, row.place);
  const end = positionIn(path.place, row.end);
  if (first === end) {
    return null;
  }
  const waits = new JoinedParts(window);
  for (let i = first; i < end; i++) {
    waits.add(path.from[i]!, path.to[i]!);
  }
  return (
    <>
      {waits.parts.map((part) => (
        <Bar window={window} kind="wait" {...part} />
      ))}
    </>
  );
}
