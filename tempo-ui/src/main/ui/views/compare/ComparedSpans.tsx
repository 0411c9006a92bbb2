import type { ComponentChildren } from 'preact';

import { duration, signed } from '../../parts/format';
import type { Annotations } from '../../trace/annotations';
import type { Change, Comparison } from '../../trace/comparison';
import { after, endOf, type Trace } from '../../trace/model';
import type { Folding, Rows } from '../../trace/rows';
import type { Part, Window } from '../../trace/timeAxis';
import { Bar, Beside, JoinedParts } from '../trace/Bars';
import { SpanTree, type SpanRow } from '../trace/SpanTree';
import { About } from '../trace/Waterfall';

/** Labels take this multiple of a duration label's width, but at most this percentage of the total width. */
const WIDER = 1.7;
const WIDEST = 45;

interface Props {
  first: Trace;
  second: Trace;
  both: Comparison;
  changes: Change[];
  /** Of the first trace and of the second. */
  annotations: (Annotations | undefined)[] | undefined;
  rows: Rows;
  folding: Folding;
  selected: number;
  onSelect(place: number): void;
  onTurn(row: number): void;
}

/** Two bars for each span: the upper for the first trace, the lower for the second. */
export function ComparedSpans(props: Props) {
  const { first, second, both, changes, annotations } = props;
  const annotationOf = (place: number) =>
    annotations?.[1]?.spans[both.b[place]!] ?? annotations?.[0]?.spans[both.a[place]!];
  // With room for a text after the last bar.
  const window: Window = { from: 0, to: Math.max(1, both.trace.duration * 1.25) };
  return (
    <SpanTree
      {...props}
      trace={both.trace}
      window={window}
      title="Time in both traces"
      first={undefined}
      stateOf={({ place, run }) => (run < 0 && changes[place] ? `change ${changes[place]}` : '')}
      marksOf={({ place, run }) => run < 0 && <About annotation={annotationOf(place)} events={0} />}
      timesOf={(row, label) => {
        const before = timesIn(both.trace, first, both.a, row, window);
        const now = timesIn(both.trace, second, both.b, row, window);
        const all = [...before.bars, ...now.bars];
        const place = { from: Math.min(...all.map(({ from }) => from)), to: Math.max(...all.map(({ to }) => to)) };
        const wanted = Math.min(WIDEST, (row.run < 0 ? 1 : 1.6) * WIDER * label);
        // A label that does not fit before the bars goes after them, never on them.
        const fitsBefore = (100 * place.from) / window.to > wanted;
        return (
          <>
            {before.bars.map((part) => (
              <Bar window={window} kind="before" {...part} />
            ))}
            {now.bars.map((part) => (
              <Bar window={window} kind="after" {...part} />
            ))}
            <Beside window={window} {...place} label={fitsBefore ? wanted : 0}>
              {textFor(changes[row.place]!, both.trace.runs.period[row.run], before, now)}
            </Beside>
          </>
        );
      }}
      causes={[both, changes, annotations]}
    />
  );
}

/** When the spans of a row ran in one of the traces. */
interface Times {
  bars: Part[];
  spans: number;
  /** Total nanoseconds. */
  total: number;
}

function timesIn(tree: Trace, trace: Trace, places: Int32Array, { place, run }: SpanRow, window: Window): Times {
  const joined = new JoinedParts(window);
  let [spans, total] = [0, 0];
  for (let at = place; at < (run < 0 ? place + 1 : tree.runs.end[run]!); at = after(tree, at)) {
    const here = places[at]!;
    if (here >= 0) {
      joined.add(trace.from[here]!, endOf(trace, here));
      spans++;
      total += trace.length[here]!;
    }
  }
  return { bars: joined.parts, spans, total };
}

/** @param period the spans in a round of the row's loop; undefined for the row of one span */
function textFor(change: Change, period: number | undefined, before: Times, now: Times): ComponentChildren {
  const by = now.total - before.total;
  if (period && before.spans !== now.spans) {
    return `${Math.floor(before.spans / period)} → ${Math.floor(now.spans / period)} ${period > 1 ? 'rounds' : 'spans'}, ${signed(by)}`;
  }
  if (before.spans === 0 || now.spans === 0) {
    return (
      <>
        <span class="word">{now.spans === 0 ? 'removed · ' : 'added · '}</span>
        {duration(Math.abs(by))}
      </>
    );
  }
  const words = change === 'failed' ? '✕ ' : change === 'recovered' ? '✓ ' : '';
  return change ? words + signed(by) : duration(now.total);
}
