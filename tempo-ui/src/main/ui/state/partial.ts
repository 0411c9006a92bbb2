import { useEffect, useState } from 'preact/hooks';

import { gapOf, useBanner } from './missing';
import { Store } from './store';

const MOST_NOTES = 2;
const latest = new Store('');

const latestGap = new Store({ query: '', warning: '' });

/** Reports why the response to a query is incomplete or approximate; the message is empty if it is neither. */
export function reportPartial(query: string, message: string): void {
  const [limits = '', warning = ''] = message.split(/(?:\. )?Data is missing: /);
  latestGap.set({ query, warning });
  const note = gapOf(warning) ? limits : message;
  if (note) {
    reportNote(`The figures are partial: ${note}`);
  }
}

/** Reports how the figures of the page are to be read. */
export function reportNote(text: string): void {
  latest.set(text);
}

/** The first notes since one of `causes` changed. Missing data goes to the page's banner. */
export function useNotes(causes: unknown[]): string[] {
  const [notes, setNotes] = useState<string[]>([]);
  useEffect(() => {
    setNotes([]);
    return latest.subscribe((text) =>
      setNotes((known) => (known.includes(text) || known.length === MOST_NOTES ? known : [...known, text])),
    );
  }, causes);
  const [gaps, setGaps] = useState<Record<string, string>>({});
  useEffect(() => {
    setGaps({});
    return latestGap.subscribe(({ query, warning }) =>
      setGaps((known) => ((known[query] ?? '') === warning ? known : { ...known, [query]: warning })),
    );
  }, causes);
  useBanner(Object.values(gaps));
  return notes;
}
