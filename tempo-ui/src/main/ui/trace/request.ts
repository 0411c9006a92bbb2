import { askProtobuf } from '../api/client';
import { currentView } from '../state/url';

const FIRST_ROOM = 1 << 16;

interface Asked {
  /** The view that the request is for. */
  address: string;
  answer: Promise<Response>;
}

let ahead: Asked | undefined;

/** Prefetches the outline of the trace in the URL while the code of the trace view is still loading. */
export function askAhead(): void {
  const { p, id, file } = currentView();
  if (p === 'trace' && id && file === undefined) {
    ahead = { address: location.search, answer: ask(id) };
    ahead.answer.catch(() => {}); // the consumer of the response reports the failure
  }
}

/** The response with the outline of the current trace. */
export function askOutline(id: string, signal: AbortSignal): Promise<Response> {
  const asked = ahead;
  ahead = undefined;
  return asked?.address === location.search ? asked.answer : ask(id, signal);
}

function ask(id: string, signal?: AbortSignal): Promise<Response> {
  return askProtobuf(`api/v2/traces/${encodeURIComponent(id)}/outline`, {}, signal);
}

/**
 * Reads the body of a response.
 *
 * @param bytes the size from which a body counts as large
 * @param isLarge called once that size is reached, while the rest is still loading
 */
export async function bodyOf({ body }: Response, bytes: number, isLarge: () => void): Promise<Uint8Array> {
  const reader = body!.getReader();
  let whole = new Uint8Array(FIRST_ROOM);
  let length = 0;
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    const end = length + next.value.length;
    if (end > whole.length) {
      const larger = new Uint8Array(Math.max(end, 2 * whole.length));
      larger.set(whole);
      whole = larger;
    }
    whole.set(next.value, length);
    if (length < bytes && end >= bytes) {
      isLarge();
    }
    length = end;
  }
  return whole.subarray(0, length);
}
