// On a busy server, pages end where the server has prepared its counts.

import { useAnswer } from '../state/answer';
import { rangeOf, type Range } from '../state/range';
import { Store, useStore } from '../state/store';
import { currentView } from '../state/url';
import { askJson } from './client';

/** The response of `/api/settled`. */
interface Settled {
  busy: boolean;
  endUnixMs: number;
}

/** The requests of a page are sent within this time after the response, and get the same end. */
const KEPT_MILLIS = 2000;

const shownEnd = new Store<number | undefined>(undefined);
let last: { tenant?: string; until: number; answer: Promise<Settled | undefined> } | undefined;

function askSettled(): Promise<Settled | undefined> {
  const { tenant } = currentView();
  if (!last || last.tenant !== tenant || performance.now() > last.until) {
    // The requests of the page itself report a failure.
    const own = { tenant, until: Infinity, answer: askJson<Settled>('api/settled').catch(() => undefined) };
    void own.answer.then(() => (own.until = performance.now() + KEPT_MILLIS));
    last = own;
  }
  return last.answer;
}

/** All counts of a page wait for this request, so it is sent while the code of the page is still loading. */
export function askSettledAhead(): void {
  const { p = '', incident } = currentView();
  if (!incident && !['trace', 'compare', 'status'].includes(p)) {
    void askSettled();
  }
}

/** Whether the server receives very many spans. */
export async function isBusy(): Promise<boolean> {
  return (await askSettled())?.busy ?? false;
}

/** A range of the page without its last seconds if the server is busy, unless the page would lose most of its time. */
export async function settled(range: Range): Promise<Range> {
  const answer = await askSettled();
  const end = answer?.busy ? answer.endUnixMs / 1000 : Infinity;
  const page = rangeOf(currentView());
  const isCut = end < page.end && 2 * end >= page.start + page.end;
  shownEnd.set(isCut ? 1000 * end : undefined);
  return isCut && range.start < end && end < range.end ? { start: range.start, end } : range;
}

/** As {@link settled}. Until the server has answered, it is the result for the range before, or undefined. */
export function useSettled(range: Range): Range | undefined {
  return useAnswer(() => settled(range), [range], { inBackground: true }).value;
}

/** Where the counts of the page end, in unix milliseconds, if that is before the end of its range. */
export function useSettledEnd(): number | undefined {
  return useStore(shownEnd);
}

/** The parameter that lets the requests of a page share their work, if the page ends early anyway. */
export function sharing(): { shared?: string } {
  return shownEnd.value === undefined ? {} : { shared: 'true' };
}
