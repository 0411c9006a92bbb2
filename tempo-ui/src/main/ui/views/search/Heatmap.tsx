import { about, count, duration, time } from '../../parts/format';
import type { Selection } from '../../query/selection';
import type { View } from '../../state/url';
import type { Density } from './density';
import { DurationChart, SelectionMenu, type ChartExtras } from './DurationChart';

const SHADES = 6;
const SLICES = 4;

interface Props extends ChartExtras {
  density: Density;

  /** If given, a selection has a menu. */
  view?: View;
}

/** Counts by start time and duration. Darker cells have more spans; the red part of a cell has errors. */
export function Heatmap({ density, view, ...extras }: Props) {
  const { times, durations, cells, noun, axis, isEstimate, hasExactFailures } = density;
  const most = Math.max(...cells.map(({ spans }) => spans));
  const inside = (selection: Selection) => {
    const chosenCells = cells.filter(({ column, row }) => contains(selection, times[column]!, durations[row]!));
    // A sum of estimates has no more than two digits.
    const rounded = (all: number) => (isEstimate ? Number(all.toPrecision(2)) : all);
    const failed = sum(chosenCells, 'failed');
    const shownFailed = hasExactFailures ? failed : rounded(failed);
    return { spans: Math.max(shownFailed, rounded(sum(chosenCells, 'spans'))), failed: shownFailed };
  };
  return (
    <>
      <DurationChart
        {...extras}
        label={`${noun}s by time and duration`}
        times={times}
        durations={durations}
        menu={
          view &&
          ((selection) => <SelectionMenu {...{ view, axis, selection, noun, isEstimate }} {...inside(selection)} />)
        }
        tip={(selection) => {
          const { spans, failed } = inside(selection);
          return spans > 0
            ? `${time(selection.from)}, up to ${duration(selection.upTo ?? durations.at(-1)!)}: ${about(isEstimate, count(spans, noun))}${failed > 0 ? `, ${failed} failed` : ''}`
            : '';
        }}
      >
        {(x, y) => {
          const shades = Array.from({ length: SHADES }, () => ({ fine: '', failed: '' }));
          for (const { column, row, spans, failed } of cells) {
            const [left, right, top, bottom] = [
              x(times[column]!) + 0.5,
              x(times[column + 1]!) - 0.5,
              y(durations[row + 1]!) + 0.5,
              y(durations[row]!) - 0.5,
            ];
            const box = (from: number, to: number) =>
              `M${left.toFixed(1)} ${from.toFixed(1)}H${Math.max(right, left + 1).toFixed(1)}V${to.toFixed(1)}H${left.toFixed(1)}z`;
            const cut = bottom - (failed && Math.max(1, ((bottom - top) * failed) / spans));
            const shade = shades[Math.min(SHADES - 1, Math.floor(SHADES * Math.sqrt(spans / most)))]!;
            shade.fine += cut > top ? box(top, cut) : '';
            shade.failed += failed ? box(cut, bottom) : '';
          }
          return shades.map(({ fine, failed }, i) => (
            <g class="heat" style={{ '--density': String(i / (SHADES - 1)) }}>
              <path d={fine} />
              <path class="bad" d={failed} />
            </g>
          ));
        }}
      </DurationChart>
      <div class="unseen">
        <Table density={density} noun={noun} />
      </div>
    </>
  );
}

function contains({ from, to, over = 0, upTo = Infinity }: Selection, start: number, nanos: number): boolean {
  return start >= from && start < to && nanos >= over && nanos < upTo;
}

function sum(cells: { spans: number; failed: number }[], what: 'spans' | 'failed'): number {
  return cells.reduce((total, cell) => total + cell[what], 0);
}

/** The same data for screen readers, in fewer columns. */
function Table({ density: { times, durations, cells }, noun }: { density: Density; noun: string }) {
  const width = Math.ceil((times.length - 1) / SLICES);
  const slices = Array.from({ length: SLICES }, (_, i) => i * width).filter((column) => column < times.length - 1);
  const rows = durations.slice(1).map((upTo, row) => ({ upTo, row, cells: cells.filter((cell) => cell.row === row) }));
  return (
    <table>
      <caption>{`${noun}s by duration and time`}</caption>
      <thead>
        <tr>
          <th scope="col">Duration up to</th>
          {slices.map((column) => (
            <th scope="col">{`from ${time(times[column]!)}`}</th>
          ))}
          <th scope="col">with errors</th>
        </tr>
      </thead>
      <tbody>
        {rows
          .filter((row) => row.cells.length > 0)
          .reverse()
          .map((row) => (
            <tr>
              <th scope="row">{duration(row.upTo)}</th>
              {slices.map((from) => (
                <td>
                  {count(
                    sum(
                      row.cells.filter(({ column }) => column >= from && column < from + width),
                      'spans',
                    ),
                    noun,
                  )}
                </td>
              ))}
              <td>{sum(row.cells, 'failed')}</td>
            </tr>
          ))}
      </tbody>
    </table>
  );
}
