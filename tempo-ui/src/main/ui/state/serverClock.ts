import { Store, useStore } from './store';

/** Smaller differences come from slow responses, and matter little in a time range. */
const TOLERATED_MILLIS = 5 * 60_000;

const skew = new Store(0);

/** Takes the server's time from the header `Date` of a response. */
export function noteServerTime(date: string | null): void {
  const ahead = Date.parse(date ?? '') - Date.now();
  const notable = Math.abs(ahead) > TOLERATED_MILLIS ? 60_000 * Math.round(ahead / 60_000) : 0;
  if (notable !== skew.value) {
    skew.set(notable);
  }
}

/** How many milliseconds the server's clock is ahead of the browser's; 0 if they about agree. */
export function useClockSkew(): number {
  return useStore(skew);
}
