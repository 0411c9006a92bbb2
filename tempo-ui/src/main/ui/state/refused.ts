import { Store } from './store';

/** When the server last refused spans, by the header of its responses. Only then does a page ask for the details. */
export const refusedUntil = new Store<string | undefined>(undefined);

export function noteRefusals(headers: Headers): void {
  const until = headers.get('x-tempo-refused-until');
  if (until && until !== refusedUntil.value) {
    refusedUntil.set(until);
  }
}
