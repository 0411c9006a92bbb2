// A range that ends now follows the clock.

import { isUnreachable } from './connection';
import { rangeOf } from './range';
import { Store, useStore } from './store';
import { currentView } from './url';

const LOOK_EVERY_MILLIS = 1000;
/** A range moves on by this part of its length, so that long ranges, which cost more, are asked for less often. */
const PART = 1 / 120;
const SOONEST_MILLIS = 10_000;
/** A page rests so many times as long as its last answers took, so that it does not keep a slow server busy. */
const REST_FACTOR = 3;
/** These pages combine several diagnoses, and move on half as often. */
const COSTLY = ['map', 'service'];
/** What a user opens or points at in order to read it. */
const READ =
  'main :is(.error-details, .durations .selected, .builder .new, .range form, :is(li, tr, svg, .incident):hover)';

const ticks = new Store(0);
const held = new Store<number | undefined>(undefined);
let askedAt = Date.now();
let isByClock = false;
const waiting = new Set<Promise<unknown>>();
let busySince = 0;
let restsUntil = 0;

/** Whether the page waits for a response. Polls must not compete with it. */
export function isLoading(): boolean {
  return waiting.size > 0;
}

/** A number that grows whenever the range has moved on. */
export function useTicks(): number {
  return useStore(ticks);
}

/** When the page was last asked for, in unix milliseconds, if it now stands still because somebody reads it. */
export function useHeld(): number | undefined {
  return useStore(held);
}

/** Whether the clock, and not the user, is the reason for the requests that begin now. */
export function byClock(): boolean {
  return isByClock;
}

/** Notes a request. The clock waits for its end, so that those to a slow server do not pile up. */
export function awaited(request: Promise<unknown>): void {
  busySince = waiting.size === 0 ? performance.now() : busySince;
  waiting.add(request);
  void request.finally(() => {
    waiting.delete(request);
    restsUntil = Math.max(restsUntil, Date.now() + REST_FACTOR * (performance.now() - busySince));
  });
}

/** Moves the range on at once. */
export function tick(): void {
  askedAt = Date.now();
  held.set(undefined);
  ticks.set(ticks.value + 1);
}

/** After an outage, whose long waits say nothing about the server's speed. What follows is not the user's doing. */
export function resumeClock(): void {
  [busySince, restsUntil, isByClock] = [performance.now(), 0, true];
}

function isRead(): boolean {
  return (
    document.querySelector('main')!.scrollTop > 0 ||
    document.querySelector(READ) !== null ||
    document.activeElement?.closest('main :is(li, tr, .plot)') != null ||
    getSelection()?.type === 'Range'
  );
}

export function followClock(): void {
  for (const action of ['click', 'pointerup', 'keydown', 'change', 'popstate']) {
    addEventListener(action, () => (isByClock = false), { capture: true });
  }
  let shown = '';
  const look = () => {
    const { p, q, service, since, end, tenant } = currentView();
    const asked = JSON.stringify([p, q, service, since, end, tenant]);
    const range = rangeOf({ since });
    if (asked !== shown) {
      [shown, askedAt, restsUntil] = [asked, Date.now(), 0];
      held.set(undefined);
    }
    const every = Math.max(SOONEST_MILLIS, 1000 * PART * (range.end - range.start));
    const isDue = Date.now() - askedAt >= every * (COSTLY.includes(p ?? '') ? 2 : 1);
    if (!isDue || end || document.hidden || isLoading() || isUnreachable() || !document.querySelector('.range')) {
      return;
    }
    if (isRead()) {
      held.set(askedAt);
    } else if (Date.now() >= restsUntil) {
      isByClock = true;
      tick();
    }
  };
  look();
  setInterval(look, LOOK_EVERY_MILLIS);
}
