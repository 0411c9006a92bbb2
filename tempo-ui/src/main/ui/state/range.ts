import { DEFAULT_SINCE } from './chosen';
import { currentView, type View } from './url';

/** A time range in unix seconds. */
export interface Range {
  start: number;
  end: number;
}

const SECONDS: Record<string, number> = { s: 1, m: 60, h: 3600, d: 86400, w: 7 * 86400 };
const LENGTH = /^(?:(\d+)y)?(?:(\d+)w)?(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?(?:(\d+)ms)?$/;
/** The seconds of each unit of {@link LENGTH}. */
const UNITS = [365 * 86400, 7 * 86400, 86400, 3600, 60, 1, 0.001];

/** The range of a view: either relative to now, or absolute. */
export function rangeOf(view: View, now = Date.now()): Range {
  const start = Number(view.start);
  const end = Number(view.end);
  if (start > 0 && end > start) {
    return { start, end };
  }
  const until = Math.ceil(now / 1000);
  return { start: Math.max(1, until - secondsOf(sinceOf(view))!), end: until };
}

/** The length of a view's relative range; the default if the address has none that can be read. */
export function sinceOf({ since = '' }: View): string {
  return secondsOf(since) ? since : DEFAULT_SINCE;
}

/** Parses a duration as the API does, such as `15m` or `1h30m`, into whole seconds. */
export function secondsOf(length: string): number | undefined {
  const counts = length ? LENGTH.exec(length)?.slice(1) : undefined;
  return counts && Math.floor(counts.reduce((sum, count = '0', i) => sum + Number(count) * UNITS[i]!, 0));
}

/** The parameters of a range. One that reaches the present keeps its length, and follows the clock. */
export function rangeParameters({ start, end }: Range, now = Date.now()): View {
  const [unit, size] = Object.entries(SECONDS).findLast(
    ([name, seconds]) => name !== 'w' && (end - start) % seconds === 0,
  )!;
  return end >= Math.floor(now / 1000)
    ? { since: `${(end - start) / size}${unit}`, start: undefined, end: undefined }
    : { since: undefined, start: String(Math.max(1, start)), end: String(end) };
}

/** The last quarter of a range: what "now" means when it is compared with the time before. */
export function latestOf({ start, end }: Range): Range {
  return { start: end - Math.ceil((end - start) / 4), end };
}

/** Applications send their spans every few seconds, so those of this last time may be missing. */
export const ARRIVING_SECONDS = 10;
/** With more of a step in that time, its count is clearly too low. */
const MOST_ARRIVING = 0.25;
const LONGEST_ANSWER_SECONDS = 120;

/** How many steps of a range, from the first on, have nearly all their spans. They are given by their ends. */
export function settledSteps(ends: number[], { start, end: last }: Range): number {
  const now = Date.now() / 1000;
  // A range that ends now ended when it was asked for, and a busy server answers much later.
  const asked = !currentView().end && now - last < LONGEST_ANSWER_SECONDS ? last : now;
  const settled = asked - ARRIVING_SECONDS;
  const first = ends.findIndex((end, i) => end - settled > MOST_ARRIVING * (end - (ends[i - 1] ?? start)));
  return first < 0 ? ends.length : first;
}

/**
 * The first and the end index of the steps that a range does not cut, or of all if it has fewer than three.
 *
 * @param ends the ends of the steps, in the unit of `start` and `step`
 */
export function wholeSteps(ends: number[], start: number, step: number): [number, number] {
  const isCut = (i: number) => ends.length > 2 && ends[i]! - (ends[i - 1] ?? start) < step;
  return [Number(isCut(0)), ends.length - Number(isCut(ends.length - 1))];
}
