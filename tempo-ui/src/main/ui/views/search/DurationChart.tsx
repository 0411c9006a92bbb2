import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import type { Incident } from '../../api/incidents';
import type { Release } from '../../api/releases';
import { visible } from '../../api/values';
import { axisTime, duration, roundTimes } from '../../parts/format';
import { later } from '../../parts/later';
import { useWidth } from '../../parts/Parts';
import { ReleaseMarks } from '../../parts/ReleaseMarks';
import type { Selection } from '../../query/selection';

/** What a chart offers for its selection. It is not needed for the first paint. */
export const SelectionMenu = later(() => import('./SelectionMenu').then((menu) => menu.SelectionMenu));

const HEIGHT = 144;
const LEFT = 56;
const RIGHT = 12;
const TOP = 14;
const BOTTOM = 22;
/** The width of a time label in pixels. */
const LABEL = 56;
const MENU = { width: 380, height: 38 };
const ARROWS: Record<string, [right: number, up: number]> = {
  ArrowLeft: [-1, 0],
  ArrowRight: [1, 0],
  ArrowUp: [0, 1],
  ArrowDown: [0, -1],
};

/** A range of columns and rows in a chart. */
interface Box {
  left: number;
  right: number;
  low: number;
  high: number;
}

/** What a chart shows beside its data, and does with a selection. */
export interface ChartExtras {
  releases?: Release[];
  incidents?: Incident[];
  /** A part to be outlined. */
  marked?: Selection;
  /** If given, a selection is passed here at the end of a drag or on Enter, and has no menu. */
  onSelect?(selection: Selection): void;
}

interface Props extends ChartExtras {
  /** A short description of the chart. */
  label: string;
  /** Edges of columns in unix milliseconds, and of rows in nanoseconds; a selection goes from one to another. */
  times: number[];
  durations: number[];
  /** Draws the content, given functions that map a time and a duration to coordinates. */
  children(x: (millis: number) => number, y: (nanos: number) => number): ComponentChildren;
  /** The summary of a selection, and its actions. */
  menu?(selection: Selection): ComponentChildren;
  /** Describes the cell under the pointer; "" if it is empty. */
  tip?(selection: Selection): string;
}

/** Time from left to right, durations upwards. Dragging, or the arrow keys, select a part. */
export function DurationChart({
  label,
  times,
  durations,
  children,
  menu,
  tip,
  releases = [],
  incidents = [],
  marked,
  onSelect,
}: Props) {
  const { element, width } = useWidth<HTMLDivElement>();
  const [drawn, setBox] = useState<Box>();
  const [hovered, setBelow] = useState<Box>();
  const anchor = useRef<[number, number]>();
  const menuBox = useRef<HTMLDivElement>(null);
  const [columns, rows] = [times.length - 1, durations.length - 1];
  // New data may have fewer cells, and is drawn once before the effect runs.
  const [box, below] = [drawn, hovered].map((one) =>
    one && one.right <= columns && one.high <= rows ? one : undefined,
  );
  useEffect(() => setBox(undefined), [times[0], times.at(-1), columns, rows, durations[0]]);

  const [start, end] = [times[0]!, times.at(-1)!];
  const [low, high] = [Math.log2(durations[0]!), Math.log2(durations.at(-1)!)];
  const x = (millis: number) => LEFT + ((millis - start) / (end - start)) * (width - LEFT - RIGHT);
  const y = (nanos: number) => TOP + (1 - (Math.log2(nanos) - low) / (high - low)) * (HEIGHT - TOP - BOTTOM);
  const cellAt = ({ offsetX, offsetY }: PointerEvent): [number, number] => [
    Math.min(
      columns - 1,
      Math.max(
        0,
        times.findLastIndex((edge) => x(edge) <= offsetX),
      ),
    ),
    Math.min(
      rows - 1,
      Math.max(
        0,
        durations.findLastIndex((edge) => y(edge) >= offsetY),
      ),
    ),
  ];
  const stretch = ([column, row]: [number, number]) => {
    const [fromColumn, fromRow] = anchor.current!;
    setBox({
      left: Math.min(column, fromColumn),
      right: Math.max(column, fromColumn) + 1,
      low: Math.min(row, fromRow),
      high: Math.max(row, fromRow) + 1,
    });
  };
  const finish = () => {
    if (box && onSelect) {
      onSelect(selectionOf(box));
      setBox(undefined);
    }
  };
  const pressed = (event: KeyboardEvent) => {
    const [right, up] = ARROWS[event.key] ?? [0, 0];
    if (event.key === 'Escape') {
      setBox(undefined);
    } else if (event.key === 'Enter') {
      finish();
      menuBox.current?.querySelector('a')?.focus();
    } else if (event.key === 'a' && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      setBox({ left: 0, right: columns, low: 0, high: rows });
    } else if (right || up) {
      event.preventDefault();
      const moved = event.shiftKey ? 0 : 1; // with Shift, the selection grows instead
      const next = box
        ? { left: box.left + moved * right, right: box.right + right, low: box.low + moved * up, high: box.high + up }
        : { left: columns - 1, right: columns, low: rows - 1, high: rows };
      if (
        next.left >= 0 &&
        next.left < next.right &&
        next.right <= columns &&
        next.low >= 0 &&
        next.low < next.high &&
        next.high <= rows
      ) {
        setBox(next);
      }
    }
  };
  const moved = (event: PointerEvent) => {
    const [column, row] = cellAt(event);
    if (anchor.current && event.buttons > 0) {
      stretch([column, row]);
    } else if (tip && (column !== below?.left || row !== below.low)) {
      setBelow({ left: column, right: column + 1, low: row, high: row + 1 });
    }
  };
  const selectionOf = ({ left, right, low, high }: Box): Selection => ({
    from: times[left]!,
    to: times[right]!,
    over: low === 0 ? undefined : durations[low],
    upTo: high === rows ? undefined : durations[high],
  });
  const outline = ({ from, to, over = 0, upTo = Infinity }: Selection, look: string) => {
    const [left, right] = [x(Math.max(start, from)), x(Math.min(end, to))];
    const [top, bottom] = [y(Math.min(durations.at(-1)!, upTo)), y(Math.max(durations[0]!, over))];
    return (
      right > left && bottom > top && <rect class={look} x={left} width={right - left} y={top} height={bottom - top} />
    );
  };
  const text = (!box && below && tip?.(selectionOf(below))) || '';
  const [menuLeft, menuTop] = box
    ? [
        Math.max(0, Math.min(x(times[box.left]!), width - MENU.width)),
        Math.min(y(durations[box.low]!) + 6, HEIGHT - MENU.height),
      ]
    : [0, 0];
  return (
    <div class="durations">
      <div
        ref={element}
        class="plot"
        tabIndex={0}
        role="application"
        aria-label={`${label}. The arrow keys select a part, with Shift a larger one; Enter shows what can be done with it.`}
        onKeyDown={pressed}
      >
        {width > 0 && (
          <svg
            width={width}
            height={HEIGHT}
            aria-hidden="true"
            onPointerDown={(event) => {
              if (event.button === 0) {
                event.currentTarget.setPointerCapture(event.pointerId); // keeps tracking outside the chart
                anchor.current = cellAt(event);
                setBox(undefined);
              }
            }}
            onPointerMove={moved}
            onPointerLeave={() => setBelow(undefined)}
            onPointerUp={(event) => {
              if (anchor.current && !box && !onSelect) {
                stretch(cellAt(event));
              }
              anchor.current = undefined;
              finish();
            }}
          >
            {levels(durations[0]!, durations.at(-1)!).map((level) => (
              <g class="grid">
                <line x1={LEFT} x2={width - RIGHT} y1={y(level)} y2={y(level)} />
                <text x={LEFT - 8} y={y(level) + 4} text-anchor="end">
                  {duration(level)}
                </text>
              </g>
            ))}
            {roundTimes(start, end, Math.max(2, width / 130))
              .filter((at) => x(at) < width - LABEL / 2)
              .map((at) => (
                <text class="when" x={x(at)} y={HEIGHT - 5} text-anchor="middle">
                  {axisTime(at)}
                </text>
              ))}
            {children(x, y)}
            {box ? outline(selectionOf(box), 'drawn') : marked && outline(marked, 'marked')}
            {incidents.map(({ text, startUnixMs, endUnixMs }) => {
              const [left, right] = [x(Math.max(start, startUnixMs)), x(Math.min(end, endUnixMs))];
              return (
                right > left && (
                  <rect class="period" x={left} width={right - left} y={HEIGHT - BOTTOM + 2} height={4} rx={2}>
                    <title>{visible(text)}</title>
                  </rect>
                )
              );
            })}
            <ReleaseMarks
              releases={releases}
              x={x}
              area={{ left: LEFT, right: width - RIGHT, top: TOP - 12, bottom: HEIGHT - BOTTOM }}
            />
          </svg>
        )}
      </div>
      {text && (
        <p
          class="tip"
          aria-hidden="true"
          style={{
            left: `${Math.min(x(times[below!.left]!), width - MENU.width)}px`,
            top: `${y(durations[below!.high]!) - 6}px`,
          }}
        >
          {text}
        </p>
      )}
      {box && menu && (
        <div ref={menuBox} class="selected" role="status" style={{ left: `${menuLeft}px`, top: `${menuTop}px` }}>
          {menu(selectionOf(box))}
          <button type="button" class="quiet icon" aria-label="Select nothing" onClick={() => setBox(undefined)}>
            ×
          </button>
        </div>
      )}
    </div>
  );
}

/** Powers of ten of seconds, minutes and hours, or more where there is room. */
function levels(least: number, most: number): number[] {
  const powers = [...Array.from({ length: 11 }, (_, power) => 10 ** power), 60e9, 600e9, 3600e9, 36_000e9];
  const fitting = (values: number[]) => values.filter((value) => value >= least && value <= most);
  return fitting(powers).length > 1
    ? fitting(powers)
    : fitting(powers.flatMap((power) => [power, 2 * power, 5 * power]));
}
