import { useBanner } from './missing';
import { reportNote, useReports } from './work';

const MOST_NOTES = 2;

/** Reports why the response to a query is incomplete or approximate; the message is empty if it is neither. */
export function reportPartial(signal: AbortSignal | undefined, message: string): void {
  for (const note of message.split(/\. (?=Data is missing: )/).filter(Boolean)) {
    reportNote(signal, `The figures are partial: ${note}`);
  }
}

/** The first notes on the results of the page. Missing data is in the page's banner. */
export function useNotes(): string[] {
  return useBanner(useReports((all) => [...new Set(all.flatMap(({ notes }) => [...notes]))])).slice(0, MOST_NOTES);
}
