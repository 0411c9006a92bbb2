import { reportGaps } from '../state/missing';
import { report, type Progress } from '../state/work';
import { ApiError, apiAddress, ask, type ProblemType } from './client';

const HEADER_BYTES = 5;
const TRAILERS = 0x80;
/** By gRPC status. UNKNOWN stands for several problems, a missing tenant among them: a plain request tells which. */
const TYPES: Record<number, ProblemType> = {
  2: 'no-stream',
  3: 'invalid-query',
  4: 'timeout',
  // Or overloaded. The page then offers to try again, but does not by itself.
  8: 'too-large',
  14: 'unavailable',
};

/**
 * Calls a streaming method with gRPC-Web and JSON, and yields each message as it arrives. A frame is a byte of flags,
 * the length in four bytes, and JSON; the last one has the status as HTTP headers.
 */
export async function* stream<T extends { metrics?: Progress }>(
  method: string,
  request: object,
  signal: AbortSignal,
): AsyncGenerator<T> {
  const response = await ask(apiAddress(`tempopb.StreamingQuerier/${method}`), {
    method: 'POST',
    headers: { 'Content-Type': 'application/grpc-web+json' },
    body: frame(request),
    signal,
  });
  if (!response.headers.get('content-type')?.startsWith('application/grpc-web+json') || !response.body) {
    throw new ApiError(response.status, 'The server does not stream results.', 'no-stream');
  }
  check(response.headers);
  for await (const { flags, body } of frames(response.body)) {
    const text = new TextDecoder().decode(body);
    if (flags & TRAILERS) {
      const trailers = new Headers(text.split('\r\n').filter(Boolean).map(header));
      check(trailers);
      reportGaps(trailers, signal);
    } else {
      const message = JSON.parse(text) as T;
      report(signal, ({ progress }) => progress.set(request, message.metrics ?? {}));
      yield message;
    }
  }
}

/** Whether a plain request may still work: streaming over HTTP can be disabled, and a proxy may forward only the API. */
export function cannotStream(failure: unknown): boolean {
  return (
    failure instanceof ApiError &&
    (failure.type === 'no-stream' || failure.type === 'no-answer' || [403, 404, 405, 415].includes(failure.status))
  );
}

function frame(message: object): Uint8Array<ArrayBuffer> {
  const json = new TextEncoder().encode(JSON.stringify(message));
  const bytes = new Uint8Array(HEADER_BYTES + json.length);
  new DataView(bytes.buffer).setUint32(1, json.length);
  bytes.set(json, HEADER_BYTES);
  return bytes;
}

async function* frames(body: ReadableStream<Uint8Array>): AsyncGenerator<{ flags: number; body: Uint8Array }> {
  const reader = body.getReader();
  let parts: Uint8Array[] = [];
  let available = 0;
  let wanted = HEADER_BYTES;
  for (;;) {
    const { done, value } = await reader.read();
    if (done) {
      return;
    }
    parts.push(value);
    available += value.length;
    if (available < wanted) {
      continue; // joined once complete: a large message arrives in many chunks
    }
    let bytes = joined(parts, available);
    while (bytes.length >= HEADER_BYTES) {
      const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(1);
      wanted = HEADER_BYTES + length;
      if (bytes.length < wanted) {
        break;
      }
      yield { flags: bytes[0]!, body: bytes.subarray(HEADER_BYTES, wanted) };
      bytes = bytes.subarray(wanted);
      wanted = HEADER_BYTES;
    }
    parts = [bytes];
    available = bytes.length;
  }
}

function joined(parts: Uint8Array[], length: number): Uint8Array {
  const all = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

function header(line: string): [string, string] {
  const colon = line.indexOf(':');
  return [line.slice(0, colon), line.slice(colon + 1).trim()];
}

function check(headers: Headers): void {
  const status = Number(headers.get('grpc-status') ?? 0);
  if (status !== 0) {
    const message = headers.get('grpc-message') ?? '';
    let text = message;
    try {
      text = decodeURIComponent(message);
    } catch {
      // not encoded
    }
    throw new ApiError(0, text || `The query failed (gRPC status ${status}).`, TYPES[status]);
  }
}
