import { useEffect, useState } from 'preact/hooks';

import { Store } from './store';

const MOST_NOTES = 2;
const latest = new Store('');

/** Reports why a server response is incomplete or approximate. */
export function reportPartial(message: string): void {
  reportNote(`The figures are partial: ${message}`);
}

/** Reports how the figures of the page are to be read. */
export function reportNote(text: string): void {
  latest.set(text);
}

/** The first notes since one of `causes` changed. */
export function useNotes(causes: unknown[]): string[] {
  const [notes, setNotes] = useState<string[]>([]);
  useEffect(() => {
    setNotes([]);
    return latest.subscribe((text) =>
      setNotes((known) => (known.includes(text) || known.length === MOST_NOTES ? known : [...known, text])),
    );
  }, causes);
  return notes;
}
