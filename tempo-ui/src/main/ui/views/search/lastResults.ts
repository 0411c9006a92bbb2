import type { SearchState } from './useSearch';

/** The results that a trace was opened from. */
export interface LastResults {
  address: string;
  state: SearchState;
  scrollTop: number;
  /** The address of the link that was followed. */
  link: string;
  paused: boolean;
}

let last: LastResults | undefined;
let returning = false;

addEventListener('popstate', () => (returning = true), { capture: true });
addEventListener('click', () => (returning = false), { capture: true });

export function leaveResults(results: LastResults): void {
  last = results;
}

/** The page's own link to the results acts like the browser's Back. */
export function returnToResults(): void {
  returning = true;
}

/** The results to restore if the user has gone back to them; any other navigation starts a new search. */
export function takeResults(): LastResults | undefined {
  const sorted = (address: string) => [...new URLSearchParams(address)].sort().join();
  const results = returning && last && sorted(last.address) === sorted(location.search) ? last : undefined;
  last = undefined;
  return results;
}
