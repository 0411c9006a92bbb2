import { placeIn, releasesOf, type Release } from '../api/releases';
import { settled } from '../api/settled';
import { visible } from '../api/values';
import { useAnswer, type Answer } from '../state/answer';
import type { Range } from '../state/range';
import { currentView } from '../state/url';
import { shortened, time } from './format';

const MOST = 12;
/** Pixels for a character of a label. */
const CHARACTER = 6.5;
const LABEL_HEIGHT = 13;

/** Seconds. Over longer ranges, reading the version of every span costs more than the marks are worth. */
const LONGEST_MARKED = 6 * 3600;

/**
 * The releases in a range. Charts are drawn without them while they load, or if they cannot be read.
 *
 * @param needed whether to read them however long the range is
 */
export function useReleases(
  range: Range | undefined,
  needed = false,
  after?: Answer<unknown>,
): Answer<Release[] | undefined> {
  const wanted = range && (needed || range.end - range.start <= LONGEST_MARKED);
  const place = placeIn(currentView().q ?? '');
  return useAnswer(
    async (signal) => (wanted ? releasesOf(await settled(range), place, needed, signal) : undefined),
    [range?.start, range?.end],
    { key: ['releases', currentView().service, wanted, needed, place.join()], after },
  );
}

interface Props {
  releases: Release[];
  /** Maps unix milliseconds to pixels. */
  x(millis: number): number;
  /** The edges of the chart. */
  area: { left: number; right: number; top: number; bottom: number };
}

/** In a chart, a line where a new version first appears. Newer ones get the room for labels. */
export function ReleaseMarks({ releases, x, area }: Props) {
  let free = Infinity;
  const marks = releases.slice(0, MOST).flatMap(({ service, version, at }) => {
    const left = x(1000 * (at ?? NaN));
    if (at === undefined || left < area.left || left > area.right) {
      return [];
    }
    const label = visible(shortened(`${service} ${version}`, 20));
    const width = 8 + CHARACTER * label.length;
    // After the line, where the version runs, if there is room.
    const isAfter = left + width <= Math.min(free, area.right + 10);
    const labelled = isAfter || (left <= free && left > width);
    free = labelled ? left - (isAfter ? 0 : width) : free;
    return (
      <g class="release">
        <title>{visible(`${service} ${version} appears at about ${time(1000 * at)}`)}</title>
        {/* A line without a label begins below those of the others, which it might cross. */}
        <line x1={left} x2={left} y1={area.top + (labelled ? 0 : LABEL_HEIGHT)} y2={area.bottom} />
        {labelled && (
          <text x={left + (isAfter ? 4 : -4)} y={area.top + 8} text-anchor={isAfter ? 'start' : 'end'}>
            {label}
          </text>
        )}
      </g>
    );
  });
  return <>{marks}</>;
}
