import { useMemo, useState } from 'preact/hooks';

import { visible } from '../../api/values';
import { hue } from '../../parts/colour';
import { amount, count, shortened } from '../../parts/format';
import { Viewport } from '../../parts/Viewport';
import { linkTo, type View } from '../../state/url';
import { exploreLink, tracesLink, type Call, type Place } from './calls';
import { layOut, pack } from './layers';

const WIDTH = 172;
const HEIGHT = 38;
const ROW = 56;
const GAP = 190;
const PACKED_ROW = 46;
const PACKED_GAP = 48;
const MARGIN = 20;
const LABEL = 16;
const CHARACTER = 6.5;
// The point along an arrow where arrows to different targets have separated.
const NEAR_END = 0.78;

interface Point {
  x: number;
  y: number;
}

/** Larger graphs are packed into a grid, and show the figures only of the service under the pointer. */
const MOST_IN_LAYERS = { calls: 60, columns: 7, rows: 16 };
/** From this share of errors on, an arrow is red. */
const FAILING = 0.03;

function layoutOf(places: Place[], calls: Call[]) {
  const keys = places.map(({ key }) => key);
  const layers = calls.length <= MOST_IN_LAYERS.calls ? layOut(keys, calls) : undefined;
  const packed = !layers || layers.columns > MOST_IN_LAYERS.columns || layers.rows > MOST_IN_LAYERS.rows;
  return { packed, layout: packed ? pack(keys, calls) : layers };
}

interface Props {
  places: Place[];
  calls: Call[];
  /** The other calls are drawn only for the place under the pointer. */
  shown: Set<Call>;
  view: View;
}

export function MapPicture({ places, calls, shown, view }: Props) {
  const [near, setNear] = useState<string>();
  const { packed, layout } = useMemo(() => layoutOf(places, calls), [places, calls]);
  const [gap, rowHeight] = packed ? [PACKED_GAP, PACKED_ROW] : [GAP, ROW];
  const left = (column: number) => MARGIN + column * (WIDTH + gap);
  const middle = (row: number) => MARGIN + HEIGHT / 2 + row * rowHeight;
  const whole = left(layout.columns - 1) + WIDTH + MARGIN;
  const height = middle(layout.rows - 1) + HEIGHT / 2 + MARGIN;
  const most = Math.max(1, ...calls.map((call) => call.count));
  const drawn = calls.filter((call) => shown.has(call) || call.from === near || call.to === near);
  const lines = drawn.map((call) => {
    const [from, to] = [layout.nodes.get(call.from)!, layout.nodes.get(call.to)!];
    const back = from.column >= to.column;
    const points = [
      { x: left(from.column) + (from.column > to.column ? 0 : WIDTH), y: middle(from.row) },
      // Within a column, an arrow goes around the boxes.
      ...(from.column === to.column
        ? [{ x: left(from.column) + WIDTH + MARGIN, y: middle((from.row + to.row) / 2) }]
        : []),
      ...(layout.bends.get(call) ?? []).flatMap(({ column, row }) => {
        const ends = [
          { x: left(column), y: middle(row) },
          { x: left(column) + WIDTH, y: middle(row) },
        ];
        return back ? ends.reverse() : ends;
      }),
      { x: left(to.column) + (back ? WIDTH : 0), y: middle(to.row) },
    ];
    const [a, b] = [points.at(-2)!, points.at(-1)!];
    // In a grid, the figures of calls to the selected service are shown at their callers.
    const label = alongCurve(a, b, packed && call.to === near ? 1 - NEAR_END : NEAR_END);
    // Keeps the label off the arrow's target.
    const half = figuresOf(call).width / 2 + 12;
    return {
      call,
      points,
      label: { ...label, x: back ? Math.max(label.x, b.x + half) : Math.min(label.x, b.x - half), column: b.x },
    };
  });
  const dimmed = (call: Call) => near !== undefined && call.from !== near && call.to !== near;
  const labelled = lines.filter(({ call }) => !packed || (near !== undefined && !dimmed(call)));
  apart(labelled.map(({ label }) => label));
  const look = (call: Call) => (call.failed > 0 && call.failed >= FAILING * call.count ? 'bad' : '');
  const names = new Map(places.map(({ key, name }) => [key, name]));
  const neighbours = new Set(calls.filter((call) => !dimmed(call)).flatMap(({ from, to }) => [from, to]));
  return (
    <Viewport label="Map of the calls, which the table below lists" width={whole} height={height}>
      <g class={packed && near === undefined ? 'packed' : ''}>
        <defs>
          {['', 'bad'].map((name) => (
            <marker
              id={`arrow${name}`}
              class={name}
              viewBox="0 0 8 8"
              refX="7"
              refY="4"
              markerWidth="8"
              markerHeight="8"
              markerUnits="userSpaceOnUse"
              orient="auto"
            >
              <path d="M0 0.5L7.5 4L0 7.5z" />
            </marker>
          ))}
        </defs>
        {lines.map(({ call, points }) => (
          <path
            key={`${call.from}\n${call.to}`}
            class={`call ${look(call)}${dimmed(call) ? ' dimmed' : ''}`}
            style={hue(names.get(call.from) ?? '')}
            d={curve(points)}
            stroke-dasharray={call.isLink ? '5 4' : undefined}
            stroke-width={1.2 + 3 * Math.sqrt(call.count / most)}
            marker-end={`url(#arrow${look(call)})`}
          />
        ))}
        {places.map((place) => {
          const { column, row } = layout.nodes.get(place.key)!;
          return (
            <a
              key={place.key}
              href={linkTo(exploreLink(place, calls, view))}
              tabindex={-1}
              onPointerEnter={() => setNear(place.key)}
              onPointerLeave={() => setNear(undefined)}
            >
              <g
                class={`place ${place.kind}${near !== undefined && near !== place.key && !neighbours.has(place.key) ? ' dimmed' : ''}`}
                style={hue(place.name)}
                transform={`translate(${left(column)} ${middle(row) - HEIGHT / 2})`}
              >
                <title>{visible(place.name)}</title>
                <rect class="box" width={WIDTH} height={HEIGHT} rx={place.kind === 'service' ? 8 : 19} />
                {place.kind === 'service' ? (
                  <rect class="colour" x={10} y={14} width={10} height={10} rx={3} />
                ) : (
                  <path class="sign" d={place.kind === 'database' ? DATABASE : GLOBE} />
                )}
                <text x={27} y={23.5}>
                  {shortened(visible(place.name) || 'unnamed', place.kind === 'service' ? 17 : 20)}
                </text>
                {place.entries > 0 && !packed && (
                  <text class="entries" x={WIDTH / 2} y={HEIGHT + 14} text-anchor="middle">
                    {`${count(place.entries, 'trace begins', 'traces begin')} here`}
                  </text>
                )}
              </g>
            </a>
          );
        })}
        {labelled.map(({ call, label }) => (
          <Figures
            key={`${call.from}\n${call.to}`}
            call={call}
            at={label}
            href={linkTo(tracesLink(call, view))}
            dimmed={dimmed(call)}
          />
        ))}
      </g>
    </Viewport>
  );
}

function figuresOf(call: Call): { calls: string; p95: string; wrong: string; width: number } {
  const calls = call.isLink ? 'linked' : `${amount(call.count, 'count')}×`;
  const p95 = call.isLink ? '' : ` p95 ${amount(call.p95, 'seconds')}`;
  const wrong = call.failed > 0 ? ` ✕${amount(call.failed / call.count, 'share')}` : '';
  return { calls, p95, wrong, width: CHARACTER * (calls + p95 + wrong).length + 6 };
}

function Figures({ call, at, href, dimmed }: { call: Call; at: Point; href: string; dimmed: boolean }) {
  const { calls, p95, wrong, width } = figuresOf(call);
  return (
    <a href={href} tabindex={-1}>
      <g class={`figures${dimmed ? ' dimmed' : ''}`}>
        <title>Show traces with these calls</title>
        <rect x={at.x - width / 2} y={at.y - LABEL / 2} width={width} height={LABEL} rx={3} />
        <text x={at.x} y={at.y + 4} text-anchor="middle">
          {calls}
          <tspan class="time">{p95}</tspan>
          <tspan class="wrongs">{wrong}</tspan>
        </text>
      </g>
    </a>
  );
}

const DATABASE = 'M10 15c0 -3 10 -3 10 0v8c0 3 -10 3 -10 0zc0 3 10 3 10 0';
const GLOBE = 'M15 13.5a5.5 5.5 0 1 0 .01 0M9.5 19h11M15 13.5c-4 3 -4 8 0 11c4 -3 4 -8 0 -11';

function curve([first, ...rest]: Point[]): string {
  let last = first!;
  return rest.reduce((path, point) => {
    const half = (point.x - last.x) / 2;
    const next = `${path}C${last.x + half} ${last.y} ${point.x - half} ${point.y} ${point.x} ${point.y}`;
    last = point;
    return next;
  }, `M${last.x} ${last.y}`);
}

/** The point at a fraction of the curve between two points. */
function alongCurve(a: Point, b: Point, t: number): Point {
  const half = (b.x - a.x) / 2;
  const [one, two, three] = [3 * (1 - t) ** 2 * t, 3 * (1 - t) * t ** 2, t ** 3];
  return {
    x: (1 - t) ** 3 * a.x + one * (a.x + half) + two * (b.x - half) + three * b.x,
    y: a.y + (two + three) * (b.y - a.y),
  };
}

/** Moves overlapping labels apart. */
function apart(labels: (Point & { column: number })[]): void {
  const columns = new Map<number, Point[]>();
  labels.forEach((label) => columns.set(label.column, [...(columns.get(label.column) ?? []), label]));
  for (const column of columns.values()) {
    column.sort((a, b) => a.y - b.y);
    for (let round = 0; round < 20; round++) {
      for (let i = 1; i < column.length; i++) {
        const missing = LABEL - (column[i]!.y - column[i - 1]!.y);
        if (missing > 0) {
          column[i - 1]!.y -= missing / 2;
          column[i]!.y += missing / 2;
        }
      }
    }
  }
}
