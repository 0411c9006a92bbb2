import { apiAddress, ask, askJson } from './client';

/** A stored copy of a trace. A damaged one has only the first two fields. */
export interface Pin {
  traceID: string;
  bytes: number;
  service?: string;
  operation?: string;
  startUnixMs?: number;
  note?: string;
  pinnedBy?: string;
  pinnedUnixMs?: number;
}

/** Pins, newest first, and the tenant's limits. A limit of 0 turns pinning off. */
export interface Pins {
  pins: Pin[];
  maxPins: number;
  maxBytes: number;
}

/** The pins of a trace, or of the whole tenant. */
export function pinsOf(id: string | undefined, signal?: AbortSignal): Promise<Pins> {
  return askJson<Pins>(id ? `api/pins/${id}` : 'api/pins', {}, signal);
}

/** Resolves to all pins of the trace, which another server may not know yet. */
export async function pin(id: string, note: string): Promise<Pins> {
  const response = await ask(apiAddress(`api/pins/${id}`), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ note }),
  });
  return response.json() as Promise<Pins>;
}

/** Removes all pins of a trace. Rejects with the status 404 if it has none, and without `force` with 409 if they may be the last copy. */
export async function unpin(id: string, force: boolean): Promise<void> {
  await ask(apiAddress(`api/pins/${id}`, { force: String(force) }), { method: 'DELETE' });
}
