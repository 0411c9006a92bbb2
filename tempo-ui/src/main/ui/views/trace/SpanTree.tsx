import type { ComponentChildren, RefObject, VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

import { visible } from '../../api/values';
import { hue } from '../../parts/colour';
import { duration, ticks } from '../../parts/format';
import { ABSENT, after, idOf, labelOf, nameOf, namesInRun, serviceOf, type Trace } from '../../trace/model';
import { isFolded, type Folding, type Rows } from '../../trace/rows';
import { shareOf, type Window } from '../../trace/timeAxis';

/** A row: a span, or a run of equal ones. */
export interface SpanRow {
  /** The position of the span, or of the first span of the run. */
  place: number;
  /** The position after all spans that the row represents, which is more than one if it is folded. */
  end: number;
  /** The index of the run; -1 for a span. */
  run: number;
}

interface Props {
  trace: Trace;
  rows: Rows;
  folding: Folding;
  window: Window;
  /** The content of the second column; the first is a tree of names. */
  title: string;
  /** The position of the span whose details are shown; -1 if there is none. */
  selected: number;
  /** The initial position if no span is selected. */
  first: number | undefined;
  onSelect(place: number): void;
  /** Folds or unfolds the span or run of a row. */
  onTurn(row: number): void;
  /** The CSS classes of a row, and the content after its name. */
  stateOf(row: SpanRow): string;
  marksOf(row: SpanRow): ComponentChildren;
  /** Draws a row's times; `label` is a label's share of the width, in percent. */
  timesOf(row: SpanRow, label: number): ComponentChildren;
  /** An element whose `--from` and `--to` are set to the part of the spans that is in view, from 0 to 1. */
  inView?: RefObject<HTMLElement>;
  /** The dependencies of the three functions, besides the trace and the window. */
  causes: unknown[];
}

export const ROW = 28; // pixels, as in the style sheet
const MOST_ANCESTORS = 6;
const BEYOND = 8; // rows
const LABEL = 62; // pixels
const DEEPEST = 24; // levels with distinct indentation
/** Pixels. Browsers limit the height of a page; above, the scroll bar is scaled. */
const TALLEST = 500_000 * ROW;

/** Spans as a tree with their times. Only the visible rows are in the DOM. */
export function SpanTree(props: Props) {
  const { trace, rows, folding, window, selected, first, onSelect, onTurn } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const [top, setTop] = useState(0);
  const [{ width, height }, setSize] = useState({ width: 1000, height: 800 });
  const [cursor, setCursor] = useState<number>();
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => entry && setSize(entry.contentRect));
    observer.observe(scroller.current!);
    // The link that led here no longer exists; take the focus so that the keys work at once.
    if (document.activeElement === document.body || document.activeElement?.tagName === 'MAIN') {
      scroller.current!.focus({ preventScroll: true });
    }
    return () => observer.disconnect();
  }, []);

  const room = height - ROW; // below the time axis
  const whole = rows.place.length * ROW;
  const tall = Math.min(whole, TALLEST);
  const scale = whole > tall ? (whole - room) / (tall - room) : 1;
  const current = useMemo(() => {
    // A negative number is a run, not "none".
    const row = cursor ?? (selected < 0 ? undefined : selected);
    return row !== undefined ? rows.place.indexOf(row) : rowWith(trace, rows, first ?? 0);
  }, [rows, cursor, selected, first]);
  // The cursor stays where the details were closed.
  useEffect(() => {
    if (selected >= 0) {
      setCursor(selected);
    }
  }, [selected]);
  // A new search shows its first match, wherever the cursor was.
  useEffect(() => {
    if (first !== undefined) {
      setCursor(undefined);
    }
  }, [first]);
  useLayoutEffect(() => {
    if (current < 0 || (current === 0 && top === 0)) {
      return; // reading the scroll position would force another layout
    }
    const from = scroller.current!.scrollTop * scale;
    if (current * ROW < from || (current + 1) * ROW > from + room) {
      scroller.current!.scrollTop = (current * ROW - room / 3) / scale;
    }
    // The room is measured after the first render, and shrinks when the cause appears above.
  }, [current, scale, selected >= 0 && room]);

  const go = (at: number) => {
    const row = rows.place[Math.max(0, Math.min(rows.place.length - 1, at))]!;
    if (selected >= 0 && row >= 0) {
      onSelect(row);
    }
    setCursor(row);
  };
  const pressed = (event: KeyboardEvent) => {
    const row = rows.place[current];
    const open =
      row !== undefined &&
      (row < 0 ? folding.openRuns.has(~row) : trace.below[row]! > 0 && !isFolded(trace, folding, row));
    const actions: Record<string, () => void> = {
      ArrowDown: () => go(current + 1),
      ArrowUp: () => go(current - 1),
      PageDown: () => go(current + Math.floor(room / ROW)),
      PageUp: () => go(current - Math.floor(room / ROW)),
      Home: () => go(0),
      End: () => go(rows.place.length - 1),
      ArrowLeft: () => row !== undefined && (open ? onTurn(row) : go(rowAbove(rows, current))),
      ArrowRight: () =>
        row !== undefined && (open ? go(current + 1) : (row < 0 || trace.below[row]! > 0) && onTurn(row)),
      Enter: () => row !== undefined && (row < 0 ? onTurn(row) : onSelect(row === selected ? -1 : row)),
    };
    const action = actions[event.key];
    if (action && !event.ctrlKey && !event.metaKey && !event.altKey) {
      event.preventDefault();
      action();
    }
  };

  const percent = (at: number) => `${100 * shareOf(window, at)}%`;
  // After a fold, round times would need too many digits.
  const linear = window.idle?.[0]?.from ?? window.to;
  const reach = shareOf(window, linear);
  const marks = ticks(window.from, linear, reach * Math.min(5, width / 170)).filter(
    (at) => shareOf(window, at) < reach - (window.idle ? 0.08 : 0.04),
  );
  const folds = (window.idle ?? []).map(({ from, to }) => ({
    text: duration(to - from),
    style: { left: percent(from), right: `${100 - 100 * shareOf(window, to)}%` },
  }));
  // The times have about half of the whole width.
  const label = Math.min(45, (100 * LABEL) / (width / 2));
  const begin = Math.max(0, Math.floor((top * scale) / ROW) - BEYOND);
  const end = Math.min(rows.place.length, Math.ceil((top * scale + height) / ROW) + BEYOND);
  // Rows that stay in view during scrolling are not rendered again.
  const drawn = useMemo(
    () => new Map<number, VNode>(),
    [trace, rows, folding, window, selected, current, label, ...props.causes],
  );
  for (let at = begin; at < end; at++) {
    if (!drawn.has(at)) {
      drawn.set(at, <Row key={at} {...props} at={at} current={at === current} label={label} />);
    }
  }
  drawn.forEach((_, at) => (at < begin || at >= end) && drawn.delete(at));
  const placeAt = (pixels: number) => {
    const row = rows.place[Math.floor(pixels / ROW)];
    return row === undefined ? trace.count : row < 0 ? trace.runs.first[~row]! : row;
  };
  const [firstShown, lastShown] = [placeAt(top * scale + ROW / 2), placeAt(top * scale + room)];
  useEffect(() => {
    const { style } = props.inView?.current ?? {};
    style?.setProperty('--from', String(firstShown / trace.count));
    style?.setProperty('--to', String(firstShown === 0 && lastShown === trace.count ? 0 : lastShown / trace.count));
  }, [firstShown, lastShown, trace]);
  const shown = [...drawn].sort(([a], [b]) => a - b).map(([, row]) => row);
  return (
    <div
      ref={scroller}
      class="waterfall"
      role="treegrid"
      aria-label="Spans"
      aria-rowcount={rows.place.length + 1}
      aria-activedescendant={current >= begin && current < end ? `row-${current}` : undefined}
      tabIndex={0}
      onKeyDown={pressed}
      onScroll={(event) => setTop(event.currentTarget.scrollTop)}
    >
      <div class="times" role="row" aria-rowindex={1}>
        <span role="columnheader" class="ancestors" aria-label="Service and operation">
          <bdi>{ancestorsOf(trace, firstShown) || 'Service and operation'}</bdi>
        </span>
        <span role="columnheader" class="track" aria-label={props.title}>
          {marks.map((at) => (
            <i style={{ left: percent(at) }}>{duration(at)}</i>
          ))}
          {folds.map(({ text, style }) => (
            <b class="idle" style={style} title={`No span runs for ${text}`}>{`${text} idle`}</b>
          ))}
        </span>
      </div>
      <div class="rows" role="presentation" style={{ height: `${tall}px` }}>
        <div class="lines" role="presentation">
          {marks.map((at) => (
            <i style={{ left: percent(at) }} />
          ))}
          {folds.map(({ style }) => (
            <b class="idle" style={style} />
          ))}
        </div>
        <div class="in-view" role="rowgroup" style={{ top: `${begin * ROW - top * scale + top}px` }}>
          {shown}
        </div>
      </div>
    </div>
  );
}

/** The names of a span's nearest ancestors that have been scrolled out of view. */
function ancestorsOf(trace: Trace, place: number): string {
  const names: string[] = [];
  for (let up = trace.parent[place] ?? -1; up >= 0 && names.length < MOST_ANCESTORS; up = trace.parent[up]!) {
    names.unshift(
      trace.status[up] === ABSENT ? 'not received' : visible(`${serviceOf(trace, up)} ${nameOf(trace, up)}`),
    );
  }
  return names.join(' › ');
}

function rowAbove({ level }: Rows, at: number): number {
  let above = at - 1;
  while (above > 0 && level[above]! >= level[at]!) {
    above--;
  }
  return Math.max(0, above);
}

/** The row of a span, or the one that it is folded in. */
function rowWith(trace: Trace, { place }: Rows, wanted: number): number {
  let [low, high] = [0, place.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const row = place[middle]!;
    if ((row < 0 ? trace.runs.first[~row]! : row) <= wanted) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low - 1;
}

function Row({
  trace,
  rows,
  folding,
  selected,
  at,
  current,
  label,
  onSelect,
  onTurn,
  stateOf,
  marksOf,
  timesOf,
}: Props & { at: number; current: boolean; label: number }) {
  const row = rows.place[at]!;
  const run = row < 0 ? ~row : -1;
  const place = run < 0 ? row : trace.runs.first[run]!;
  const hasMore = run >= 0 || trace.below[place]! > 0;
  const folded = run >= 0 ? !folding.openRuns.has(run) : isFolded(trace, folding, place);
  const end = !folded ? place + (run < 0 ? 1 : 0) : run >= 0 ? trace.runs.end[run]! : after(trace, place);
  const all: SpanRow = { place, end, run };
  const absent = trace.status[place] === ABSENT;
  const name = visible(run < 0 ? labelOf(trace, place) : namesInRun(trace, run).join(' + '));
  const isSelected = run < 0 && place === selected;
  const toggle = (event: Event) => {
    event.stopPropagation();
    onTurn(row);
  };
  return (
    <div
      id={`row-${at}`}
      class={`row ${stateOf(all)}${isSelected ? ' selected' : ''}${current ? ' current' : ''}${absent ? ' absent' : ''}`}
      role="row"
      aria-rowindex={at + 2}
      aria-level={rows.level[at]! + 1}
      aria-expanded={hasMore ? !folded : undefined}
      aria-selected={isSelected}
      style={absent ? undefined : hue(serviceOf(trace, place))}
      onClick={() => (run >= 0 ? onTurn(row) : onSelect(isSelected ? -1 : place))}
    >
      <span role="gridcell" class="name" style={{ '--depth': String(Math.min(DEEPEST, rows.level[at]!)) }}>
        {hasMore ? (
          <button type="button" class="fold" tabIndex={-1} aria-label={folded ? 'Unfold' : 'Fold'} onClick={toggle}>
            {folded ? '▸' : '▾'}
          </button>
        ) : (
          <span class="fold" />
        )}
        {run >= 0 && <span class="times-many">{`${trace.runs.count[run]!.toLocaleString('en')} ×`}</span>}
        {absent ? (
          <em title={`The span ${idOf(trace, place)} has not been received`}>not received</em>
        ) : (
          <span class="label">
            <span class="of">{visible(serviceOf(trace, place))}</span>
            <span class="operation" title={name}>
              {name}
            </span>
          </span>
        )}
        {folded && run < 0 && <span class="hidden-spans">+{trace.below[place]!.toLocaleString('en')}</span>}
        {marksOf(all)}
      </span>
      <span role="gridcell" class="track">
        {timesOf(all, label)}
      </span>
    </div>
  );
}
