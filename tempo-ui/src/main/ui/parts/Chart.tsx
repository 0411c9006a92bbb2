import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Incident } from '../api/incidents';

import { labelOf, stepOf, type Exemplar, type Series, type Unit } from '../api/metrics';
import type { Release } from '../api/releases';
import { textOf, visible } from '../api/values';
import { settledSteps, wholeSteps, type Range } from '../state/range';
import { Store, useStore } from '../state/store';
import { change, linkTo, show } from '../state/url';
import { hueAt, paletteOf, type Colour } from './colour';
import { amount, axisTime, duration, roundTimes, ticks, time } from './format';
import { useWidth } from './Parts';
import { ReleaseMarks } from './ReleaseMarks';

interface Props {
  /** As returned by `/api/metrics/query_range`. */
  series: Series[];
  range: Range;
  unit: Unit;
  /** A short description of the chart. */
  title: string;
  /** Draws all series in the error colour. */
  bad?: boolean;
  height?: number;
  /** The legend's values for the whole range, by series name. If absent, the legend shows the latest step. */
  totals?: Record<string, ComponentChildren>;
  releases?: Release[];
  /** Each gets a bar below the chart. */
  incidents?: Incident[];
  onZoom?(range: Range): void;
}

interface Line {
  name: string;
  look: { class: string; style?: Record<string, string> };
  /** Milliseconds between two samples. */
  step: number;
  times: number[];
  values: number[];
  exemplars: Exemplar[];
}

const TOP = 8;
const BOTTOM = 22;
const RIGHT = 10;
const MOST = 12;
const FEW = 4;
const MOST_EXAMPLES = 24;
const DRAGGED = 5;
/** The width of a digit of a label, in pixels. */
const CHARACTER = 7;

/**
 * A time series chart. Dragging zooms, and dots are exemplars. The pointer or the arrow keys select a time: the legend
 * shows its values, and Enter opens its exemplar.
 */
export function Chart({
  series,
  range,
  unit,
  title,
  bad = false,
  height = 190,
  totals,
  releases = [],
  incidents = [],
  onZoom = zoom,
}: Props) {
  const { element, width } = useWidth<HTMLDivElement>();
  const [all, setAll] = useState(false);
  const [only, setOnly] = useState<string>();
  const [from, setFrom] = useState<number>();
  const at = useStore(cursor);
  useEffect(() => () => cursor.set(undefined), []);
  const lines = useMemo(() => {
    const hue = paletteOf(series.flatMap((one) => serviceOf(one) ?? []));
    // Percentiles keep their order and colours, even where they are equal.
    const areQuantiles = series.every((one) => one.labels?.length === 1 && labelOf(one, 'p') !== undefined);
    const whole = [...series]
      .sort((a, b) => (areQuantiles ? Number(labelOf(a, 'p')) - Number(labelOf(b, 'p')) : 0))
      .map((one, i) => lineOf(one, i, range, hue))
      .map((line) => (unit === 'per second' ? withoutPartialSteps(line, range) : line))
      .sort((a, b) => (areQuantiles ? 0 : mean(b) - mean(a)));
    const settled = whole.map((line) => withoutArriving(line, range));
    // The first spans of a new server are shown at once.
    return unit === 'per second' && settled.some((line) => mean(line) > 0) ? settled : whole;
  }, [series, range]);
  // Series hidden in the legend are hidden in the chart, too.
  const listed = all ? lines : lines.slice(0, MOST);
  const shown =
    only !== undefined && listed.some((line) => line.name === only)
      ? listed.filter((line) => line.name === only)
      : listed;

  const top = Math.max(...shown.flatMap((line) => line.values.filter(Number.isFinite)), 0) || 1;
  const scale = unit === 'seconds' ? scaleOf(top) : 1;
  const levels = ticks(0, top / scale, 4).map((level) => level * scale);
  const highest = Math.max(top * 1.04, levels.at(-1) ?? 0);
  const left = 10 + CHARACTER * Math.max(...levels.map((level) => amount(level, unit).length), 3);
  const [start, end] = [range.start * 1000, range.end * 1000];
  const x = (t: number) => left + ((t - start) / (end - start)) * (width - left - RIGHT);
  const y = (value: number) => TOP + (1 - value / highest) * (height - TOP - BOTTOM);
  const timeAt = (px: number) =>
    Math.min(end, Math.max(start, start + ((px - left) / (width - left - RIGHT)) * (end - start)));

  const finish = () => {
    if (from !== undefined && at !== undefined && Math.abs(x(at) - x(from)) > DRAGGED) {
      onZoom({ start: Math.floor(Math.min(from, at) / 1000), end: Math.ceil(Math.max(from, at) / 1000) });
      cursor.set(undefined);
    }
    setFrom(undefined);
  };
  const moved = (event: PointerEvent) => cursor.set(timeAt(event.offsetX));
  const pressed = (event: KeyboardEvent) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step) {
      const old = at ?? end;
      setFrom(event.shiftKey ? (from ?? old) : undefined);
      cursor.set(Math.min(end, Math.max(start, old + (step * (end - start)) / 60)));
      event.preventDefault();
    } else if (event.key === 'Enter' && from !== undefined) {
      finish();
    } else if (event.key === 'Enter') {
      const away = (exemplar: Exemplar) => Math.abs(Number(exemplar.timestampMs) - (at ?? end));
      const nearest = shown
        .flatMap((line) => line.exemplars)
        .reduce<Exemplar | undefined>((best, one) => (best && away(best) <= away(one) ? best : one), undefined);
      const id = nearest && labelOf(nearest, 'trace:id');
      if (id) {
        show({ p: 'trace', id });
      }
    }
  };
  const values = (line: Line) => {
    if (at === undefined && totals) {
      return totals[line.name] ?? '–';
    }
    const value = at === undefined ? line.values.findLast(Number.isFinite) : line.values[indexAt(line, at)];
    return value === undefined || !Number.isFinite(value) ? '–' : amount(value, unit);
  };
  const isAlone = (line: Line) => lines.length === 1 && line.look.class === 'plain';
  const legend = (
    <ul class="legend">
      {!totals && lines.length > 0 && <li class="hint">{at === undefined ? 'latest' : time(at)}</li>}
      {totals && lines.length === 0 && (
        <li>
          <b>{totals.all}</b>
        </li>
      )}
      {listed.map((line) => (
        <li key={line.name}>
          {isAlone(line) ? (
            <b>{values(line)}</b>
          ) : (
            <button
              type="button"
              class={`series ${bad ? 'bad' : line.look.class}`}
              style={line.look.style}
              aria-pressed={only === line.name}
              title="Show only this"
              onClick={() => setOnly(only === line.name ? undefined : line.name)}
            >
              {visible(line.name)} {!totals && <b>{values(line)}</b>}
            </button>
          )}
          {/* A total may be a link, which must not be in a button. */}
          {totals && !isAlone(line) && <b class="total">{values(line)}</b>}
        </li>
      ))}
      {lines.length > MOST && (
        <li>
          <button type="button" onClick={() => setAll(!all)}>
            {all ? 'Fewer' : `${lines.length - MOST} more`}
          </button>
        </li>
      )}
    </ul>
  );
  return (
    <figure class="chart">
      <figcaption>
        <b>{title}</b>
        {lines.length <= FEW && legend}
      </figcaption>
      <div ref={element} class="plot">
        <div
          class="reader"
          tabIndex={0}
          role="slider"
          aria-label={`${title}: time`}
          aria-valuemin={range.start}
          aria-valuemax={range.end}
          aria-valuenow={Math.round((at ?? end) / 1000)}
          aria-valuetext={`${time(at ?? end)}: ${shown.map((line) => `${line.name} ${values(line)}`).join(', ')}`}
          onKeyDown={pressed}
          onBlur={() => cursor.set(undefined)}
        />
        {width > 0 && (
          <svg
            width={width}
            height={height}
            aria-hidden="true"
            onPointerDown={(event) => {
              if (event.button === 0) {
                setFrom(timeAt(event.offsetX));
                moved(event);
              }
            }}
            onPointerMove={moved}
            onPointerUp={finish}
            onPointerLeave={() => {
              setFrom(undefined);
              cursor.set(undefined);
            }}
          >
            {levels.map((level) => (
              <g class="grid">
                <line x1={left} x2={width - RIGHT} y1={y(level)} y2={y(level)} />
                <text x={left - 4} y={y(level) + 4} text-anchor="end">
                  {amount(level, unit)}
                </text>
              </g>
            ))}
            {roundTimes(start, end, Math.max(2, width / 84))
              .filter((t) => x(t) + (CHARACTER * axisTime(t).length) / 2 <= width)
              .map((t) => (
                <text class="when" x={x(t)} y={height - 5} text-anchor="middle">
                  {axisTime(t)}
                </text>
              ))}
            {[...shown].reverse().map((line) => (
              <g class={`series ${bad ? 'bad' : line.look.class}`} style={line.look.style} key={line.name}>
                {shown.length === 1 && <path class="below" d={areaOf(line, x, y)} />}
                <path class="line" d={pathOf(line, x, y)} />
                {runs(line).map(
                  ([i, next]) =>
                    next === undefined && (
                      <circle class="here" cx={x(line.times[i!]!)} cy={y(line.values[i!]!)} r={3.5} />
                    ),
                )}
                {at !== undefined && Number.isFinite(line.values[indexAt(line, at)]) && (
                  <circle
                    class="here"
                    cx={x(line.times[indexAt(line, at)]!)}
                    cy={y(line.values[indexAt(line, at)]!)}
                    r={3.5}
                  />
                )}
              </g>
            ))}
            {incidents.map(({ startUnixMs, endUnixMs, text }) => {
              const [from, to] = [x(Math.max(start, startUnixMs)), x(Math.min(end, endUnixMs))];
              return (
                to > from && (
                  <rect class="period" x={from} width={to - from} y={height - BOTTOM + 2} height={4} rx={2}>
                    <title>{visible(text)}</title>
                  </rect>
                )
              );
            })}
            <ReleaseMarks
              releases={releases}
              x={x}
              area={{ left, right: width - RIGHT, top: TOP, bottom: height - BOTTOM }}
            />
            {at !== undefined && (
              <g class="now">
                <line x1={x(at)} x2={x(at)} y1={TOP} y2={height - BOTTOM} />
                <rect
                  x={Math.min(Math.max(x(at), left + 30), width - 34) - 32}
                  y={height - 19}
                  width={64}
                  height={18}
                  rx={4}
                />
                <text x={Math.min(Math.max(x(at), left + 30), width - 34)} y={height - 6} text-anchor="middle">
                  {time(at).slice(-8)}
                </text>
              </g>
            )}
            {from !== undefined && at !== undefined && (
              <rect
                class="drawn"
                x={Math.min(x(from), x(at))}
                width={Math.abs(x(at) - x(from))}
                y={TOP}
                height={height - TOP - BOTTOM}
              />
            )}
            {shown.map((line) => (
              <g class={`series ${bad ? 'bad' : line.look.class}`} style={line.look.style}>
                {spread(line.exemplars, MOST_EXAMPLES / shown.length).map((exemplar) => (
                  <Example
                    exemplar={exemplar}
                    cx={x(Number(exemplar.timestampMs))}
                    cy={y(
                      unit === 'seconds'
                        ? Math.min(exemplar.value ?? 0, highest)
                        : (line.values[indexAt(line, Number(exemplar.timestampMs))] ?? 0),
                    )}
                  />
                ))}
              </g>
            ))}
          </svg>
        )}
      </div>
      {lines.length > FEW && legend}
      <table class="unseen">
        <caption>{title}</caption>
        <thead>
          <tr>
            <th scope="col">Series</th>
            <th scope="col">Mean</th>
            <th scope="col">Highest</th>
            <th scope="col">at</th>
            <th scope="col">Last</th>
          </tr>
        </thead>
        <tbody>
          {listed.map((line) => {
            const peak = line.values.reduce((best, value, i) => (value > (line.values[best] || 0) ? i : best), 0);
            return (
              <tr key={line.name}>
                <th scope="row">{visible(line.name)}</th>
                <td>{amount(mean(line), unit)}</td>
                <td>{amount(line.values[peak] || 0, unit)}</td>
                <td>{time(line.times[peak] ?? end)}</td>
                <td>{amount(line.values.findLast(Number.isFinite) ?? 0, unit)}</td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </figure>
  );
}

function Example({ exemplar, cx, cy }: { exemplar: Exemplar; cx: number; cy: number }) {
  const id = labelOf(exemplar, 'trace:id');
  return id ? (
    <a href={linkTo({ p: 'trace', id })} tabindex={-1} onPointerDown={(event) => event.stopPropagation()}>
      <title>{`Trace of ${time(Number(exemplar.timestampMs), true)}, a span of ${duration((exemplar.value ?? 0) * 1e9)}`}</title>
      <path class="example" d={`M${cx} ${cy - 3.5}l3.5 3.5l-3.5 3.5l-3.5 -3.5z`} />
    </a>
  ) : null;
}

function zoom({ start, end }: Range): void {
  change({ since: undefined, start: String(start), end: String(Math.max(end, start + 1)) });
}

// All charts of a page share one cursor time.
const cursor = new Store<number | undefined>(undefined);

function serviceOf(series: Series): string | undefined {
  const labels = (series.labels ?? []).filter(({ key }) => key !== '__name__');
  return labels.length === 1 && labels[0]!.key.endsWith('service.name') ? textOf(labels[0]!.value) : undefined;
}

function lineOf(series: Series, index: number, range: Range, hue: (service: string) => Colour): Line {
  const start = range.start * 1000;
  const labels = (series.labels ?? []).filter(({ key }) => key !== '__name__');
  const quantile = labels.find(({ key }) => key === 'p');
  const service = serviceOf(series);
  const samples = (series.samples ?? []).filter(({ timestampMs }) => Number(timestampMs) >= start);
  return {
    name:
      labels
        .map(({ key, value }) =>
          key === 'p'
            ? `p${Number((100 * Number(textOf(value))).toFixed(3))}`
            : textOf(value) || (key.endsWith('service.name') ? 'unnamed' : 'empty'),
        )
        .join(' · ') || 'all',
    look:
      labels.length === 0
        ? { class: 'plain' }
        : quantile && labels.length === 1
          ? { class: `quantile${Math.min(2, index)}` }
          : { class: 'own', style: service === undefined ? hueAt(index) : hue(service) },
    step: stepOf(range) * 1000,
    times: samples.map(({ timestampMs }) => Number(timestampMs)),
    // The server returns zero for the quantile of an empty step.
    values: samples.map(({ value }) => (quantile ? Number(value) || NaN : Number(value ?? 0))),
    exemplars: (series.exemplars ?? []).filter(({ timestampMs }) => Number(timestampMs) >= start),
  };
}

/** One event in a step of a second would look like a high rate, so the steps that the range cuts are left out. */
function withoutPartialSteps(line: Line, range: Range): Line {
  const whole = wholeSteps(line.times, 1000 * range.start, line.step);
  return { ...line, times: line.times.slice(...whole), values: line.values.slice(...whole) };
}

/** A rate would plunge in the steps whose spans are still arriving, as if an outage had ended. */
function withoutArriving(line: Line, range: Range): Line {
  const steps = settledSteps(
    line.times.map((millis) => millis / 1000),
    range,
  );
  return { ...line, times: line.times.slice(0, steps), values: line.values.slice(0, steps) };
}

function mean({ values }: Line): number {
  const known = values.filter(Number.isFinite);
  return known.reduce((sum, value) => sum + value, 0) / Math.max(1, known.length);
}

/** The sample that a time belongs to; a sample's timestamp is the end of its step. */
function indexAt({ times }: Line, at: number): number {
  const index = times.findIndex((t) => t >= at);
  return index < 0 ? times.length - 1 : index;
}

type Place = (value: number) => number;

/** The runs of samples without a gap; a step without a value is a gap. */
function runs({ times, values, step }: Line): number[][] {
  const found: number[][] = [];
  values.forEach((value, i) => {
    if (Number.isFinite(value)) {
      const last = found.at(-1);
      if (last && last.at(-1) === i - 1 && times[i]! - times[i - 1]! <= step * 1.5) {
        last.push(i);
      } else {
        found.push([i]);
      }
    }
  });
  return found;
}

function pathOf(line: Line, x: Place, y: Place): string {
  return runs(line)
    .map((run) => `M${run.map((i) => `${x(line.times[i]!).toFixed(1)} ${y(line.values[i]!).toFixed(1)}`).join('L')}`)
    .join('');
}

function areaOf(line: Line, x: Place, y: Place): string {
  return runs(line)
    .map(
      (run) =>
        `M${x(line.times[run[0]!]!)} ${y(0)}L${run.map((i) => `${x(line.times[i]!).toFixed(1)} ${y(line.values[i]!).toFixed(1)}`).join('L')}L${x(line.times[run.at(-1)!]!)} ${y(0)}z`,
    )
    .join('');
}

/** Duration ticks are round numbers in the displayed unit. */
function scaleOf(seconds: number): number {
  return [3600, 60, 1, 1e-3, 1e-6, 1e-9].find((unit) => seconds >= unit) ?? 1e-9;
}

/** A given number of items, sampled from the whole list. */
function spread<T>(list: T[], most: number): T[] {
  const every = Math.max(1, Math.ceil(list.length / most));
  return list.filter((_, i) => i % every === 0);
}
