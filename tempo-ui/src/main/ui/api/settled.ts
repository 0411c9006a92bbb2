// On a busy server, pages end where the server has prepared its counts.

import { shared } from '../state/cache';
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

function askSettled(): Promise<Settled | undefined> {
  // The requests of the page itself report a failure.
  return shared(['settled'], KEPT_MILLIS, () => askJson<Settled>('api/settled')).catch(() => undefined);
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

/** Where the counts of the page end, in unix milliseconds, if that is before the end of its range. */
export function useSettledEnd(): number | undefined {
  return useStore(shownEnd);
}

/** The parameter that lets the requests of a page share their work, if the page ends early anyway. */
export function sharing(): { shared?: string } {
  return shownEnd.value === undefined ? {} : { shared: 'true' };
}
