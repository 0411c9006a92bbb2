/** The outline of a trace. Each list has one entry per span, sorted by start time. */
export interface Outline {
  /** Unix nanoseconds. */
  start: bigint;
  texts: string[];
  spans: {
    /** Each as two 32-bit numbers, the higher first. The ids of missing parents follow those of the spans. */
    ids: Uint32Array;
    parent: ArrayLike<number>;
    start: ArrayLike<number>;
    duration: ArrayLike<number>;
    service: ArrayLike<number>;
    name: ArrayLike<number>;
    kind: ArrayLike<number>;
    status: ArrayLike<number>;
    events: ArrayLike<number>;
  };
  message: string;
}

/** Field numbers in `outline.proto`. */
const START_TIME = 1;
const TEXTS = 2;
const COMBINATIONS = 3;
const ID = 4;
const PARENT = 5;
const START = 6;
const DURATION = 7;
const COMBINATION = 8;
const MESSAGE = 9;

/** A protobuf wire type. */
const FIXED_64 = 1;

/** How many numbers a combination has. */
const WIDTH = 6;

const UTF8 = new TextDecoder();

/** Reads an outline as the server sends it in protobuf. */
export function readOutline(bytes: Uint8Array): Outline {
  const { start, pieces } = fieldsIn(bytes);
  const texts = (field: number) => pieces[field]!.map((piece) => UTF8.decode(piece));
  const ids = idsIn(pieces[ID]!);
  const count = ids.length / 2; // no list has more entries
  const numbers = <T extends Float64Array | Int32Array>(field: number, into: T) =>
    into.subarray(0, readNumbers(pieces[field]!, into)) as T;
  const parent = numbers(PARENT, new Int32Array(count)).map((index) => index - 1);
  const starts = numbers(START, new Float64Array(count));
  for (let i = 1; i < starts.length; i++) {
    starts[i]! += starts[i - 1]!;
  }
  const combinations = numbers(COMBINATIONS, new Float64Array(lengthOf(pieces[COMBINATIONS]!)));
  const combination = numbers(COMBINATION, new Int32Array(count));
  const common = (index: number) => combination.map((one) => combinations[WIDTH * one + index]!);
  return {
    start,
    texts: texts(TEXTS),
    spans: {
      ids,
      parent,
      start: starts,
      duration: numbers(DURATION, new Float64Array(count)),
      service: common(0),
      name: common(1),
      kind: common(2),
      status: common(3),
      events: common(4),
    },
    message: texts(MESSAGE).join(''),
  };
}

/** The content of each field by its number: a list may come in several pieces. */
function fieldsIn(bytes: Uint8Array): { start: bigint; pieces: Uint8Array[][] } {
  const pieces: Uint8Array[][] = Array.from({ length: MESSAGE + 1 }, () => []);
  let start = 0n;
  let at = 0;
  const next = () => {
    let [value, scale] = [0, 1];
    for (; bytes[at]! >= 128; scale *= 128) {
      value += (bytes[at++]! - 128) * scale;
    }
    return value + bytes[at++]! * scale;
  };
  while (at < bytes.length) {
    const tag = next();
    const field = tag >> 3;
    if ((tag & 7) === FIXED_64) {
      if (field === START_TIME) {
        start = new DataView(bytes.buffer, bytes.byteOffset + at).getBigUint64(0, true);
      }
      at += 8;
    } else {
      const length = next();
      pieces[field]?.push(bytes.subarray(at, at + length));
      at += length;
    }
  }
  return { start, pieces };
}

function lengthOf(pieces: Uint8Array[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0);
}

function idsIn(pieces: Uint8Array[]): Uint32Array {
  const ids = new Uint32Array(lengthOf(pieces) / 4);
  let i = 0;
  for (const piece of pieces) {
    const view = new DataView(piece.buffer, piece.byteOffset, piece.length);
    for (let at = 0; at < piece.length; at += 8) {
      ids[i++] = view.getUint32(at + 4, true);
      ids[i++] = view.getUint32(at, true);
    }
  }
  return ids;
}

/** Reads varints (7 bits per byte, lowest first); returns their count. */
function readNumbers(pieces: Uint8Array[], into: Float64Array | Int32Array): number {
  let count = 0;
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at++) {
      let byte = piece[at]!;
      let value = byte & 127;
      for (let scale = 128; byte >= 128; scale *= 128) {
        byte = piece[++at]!;
        value += (byte & 127) * scale;
      }
      into[count++] = value;
    }
  }
  return count;
}
