import { textAt } from '../api/values';
import { ABSENT, childrenOf, CLIENT, ERROR, operationOf, PRODUCER, type Target, type Trace } from './model';
import type { Details } from './otlp';
import { runsIn } from './runs';
import { emptyTrace } from './tree';

/** Two traces in one tree. */
export interface Comparison {
  /** All spans of both traces; a shared span has its position and times from the second. */
  trace: Trace;
  /** For each position in the tree, the position in each trace; -1 if the trace has no such span. */
  a: Int32Array;
  b: Int32Array;
  /** The operations that made the second trace longer or shorter, largest effect first. */
  causes: Cause[];
}

/** An operation, and how much longer a trace waited for it than the other, in nanoseconds. */
export interface Cause {
  /** Indexes into the tree's `texts`. */
  service: number;
  name: number;
  /** The host and path that it calls, with IDs masked; empty if the name tells that. */
  peer: string;
  by: number;
}

type Pair = [a: number, b: number];

const URL_PARTS = /^\w+:\/\/(?:[^/@]*@)?(\[.*?]|[^/:?#]*)(?::(\d+))?([^?#]*)/;
const IP_ADDRESS = /^[\d.]+$|:/;
/** A segment of a path with a digit, unless it is a version. The server's `CallAddress` has the same rule. */
const ID = /(?<![^/])(?!v\d+(?![^/]))[^/\d]*\d[^/]*/g;

/**
 * What a client or producer span calls. All IP addresses count as one host, since a service may have many. The host of
 * a database may be any of its replicas or shards, so it counts only as much as a port.
 */
export function targetOf({ kind, attributes }: Details): Target | undefined {
  if (kind !== CLIENT && kind !== PRODUCER) {
    return undefined;
  }
  const first = (...keys: string[]) => keys.map((key) => textAt(attributes, key)).find(Boolean);
  const [, ofUrl = '', portOfUrl = '', path] = URL_PARTS.exec(first('url.full', 'http.url') ?? '') ?? [];
  const host = first('server.address', 'net.peer.name') ?? ofUrl;
  const port = first('server.port', 'net.peer.port') ?? portOfUrl;
  return first('db.system.name', 'db.system')
    ? { host: '', port: `${host}:${port}`, path: '' }
    : {
        host: IP_ADDRESS.test(host) ? 'ip' : host,
        port,
        path: path ?? first('url.path', 'messaging.destination.name') ?? '',
      };
}

/**
 * Pairs the roots, and then the children of paired spans. Partners have the same service, operation, kind and target
 * host. Among several such siblings, those come first that also agree in the target's port, in their children's
 * operations, and in the target's path, also with its IDs masked; equal ones are paired in order. Last,
 * calls to different hosts are paired if
 * the same operations answer them. A span without a partner was removed or added, with all its descendants.
 * `pairing.json` has the cases for this and for the server's `TraceDiff`.
 */
export function compared(first: Trace, second: Trace): Comparison {
  // A large trace has only names, so the other one is read by its names too.
  const [a, b] = [first, second].map((trace) =>
    first.targets && second.targets ? trace : { ...trace, operation: trace.name, targets: undefined },
  ) as [Trace, Trace];
  const texts = [...new Set([...a.texts, ...b.texts])];
  const index = new Map(texts.map((text, i) => [text, i]));
  const [textsOfA, textsOfB] = [a, b].map((trace) => trace.texts.map((text) => index.get(text)!)) as [
    number[],
    number[],
  ];
  const keysOf = (trace: Trace, known: number[]) => {
    const signatureOf = (place: number) =>
      trace.status[place] === ABSENT
        ? -1
        : (known[trace.service[place]!]! * texts.length + known[trace.operation[place]!]!) * 8 + trace.kind[place]!;
    return (place: number, round: number) => {
      const { host = '', port = '', path = '' } = trace.targets?.[place] ?? {};
      const below = [...new Set(childrenOf(trace, place).map(signatureOf))].sort().join();
      const route = path.replace(ID, '*');
      const rounds = [
        [host, port, below, path],
        [host, port, below, route],
        path ? [host, route] : [host, port, below],
        [host, port, below],
        [host, port],
        [host],
        below ? ['', below] : [host],
      ];
      return [signatureOf(place), ...rounds[round]!].join('\n');
    };
  };
  const match = matching(keysOf(a, textsOfA), keysOf(b, textsOfB));

  const pairs: Pair[] = [];
  const parents: number[] = [];
  const open = match(childrenOf(a, -1), childrenOf(b, -1)).map((pair) => ({ pair, parent: -1 }));
  open.reverse();
  for (let next = open.pop(); next; next = open.pop()) {
    const place = pairs.push(next.pair) - 1;
    parents.push(next.parent);
    const [inA, inB] = next.pair;
    const below = match(inA < 0 ? [] : childrenOf(a, inA), inB < 0 ? [] : childrenOf(b, inB));
    for (let i = below.length - 1; i >= 0; i--) {
      open.push({ pair: below[i]!, parent: place });
    }
  }

  const trace: Trace = {
    ...emptyTrace(pairs.length),
    start: b.start,
    duration: Math.max(a.duration, b.duration),
    texts,
    parent: Int32Array.from(parents),
  };
  pairs.forEach(([inA, inB], place) => {
    const [from, at, known] = inB < 0 ? [a, inA, textsOfA] : [b, inB, textsOfB];
    trace.depth[place] = parents[place]! < 0 ? 0 : trace.depth[parents[place]!]! + 1;
    trace.ids.set(from.ids.subarray(2 * at, 2 * at + 2), 2 * place);
    trace.from[place] = from.from[at]!;
    trace.length[place] = from.length[at]!;
    trace.service[place] = known[from.service[at]!]!;
    trace.name[place] = known[from.name[at]!]!;
    trace.operation[place] = known[from.operation[at]!]!;
    trace.kind[place] = from.kind[at]!;
    trace.status[place] = from.status[at]!;
  });
  for (let place = pairs.length - 1; place > 0; place--) {
    if (parents[place]! >= 0) {
      trace.below[parents[place]!]! += trace.below[place]! + 1;
    }
  }
  trace.runs = runsIn(trace);
  return {
    trace,
    a: Int32Array.from(pairs, ([inA]) => inA),
    b: Int32Array.from(pairs, ([, inB]) => inB),
    causes: causesOf(a, textsOfA, b, textsOfB),
  };
}

const ROUNDS = 7;

/** Pairs siblings of two traces that have the same key, in rounds with ever looser keys. */
function matching(
  keyInA: (place: number, round: number) => string,
  keyInB: (place: number, round: number) => string,
): (ofA: number[], ofB: number[]) => Pair[] {
  return (ofA, ofB) => {
    const partnerOf = new Map<number, number | undefined>(ofA.map((one) => [one, undefined]));
    const matched = new Set<number>();
    for (let round = 0; round < ROUNDS && matched.size < Math.min(ofA.length, ofB.length); round++) {
      const partners = new Map<string, number[]>();
      for (let i = ofB.length - 1; i >= 0; i--) {
        if (!matched.has(i)) {
          const key = keyInB(ofB[i]!, round);
          (partners.get(key) ?? partners.set(key, []).get(key)!).push(i);
        }
      }
      for (const [one, known] of partnerOf) {
        const partner = known ?? partners.get(keyInA(one, round))?.pop();
        if (partner !== undefined) {
          partnerOf.set(one, partner);
          matched.add(partner);
        }
      }
    }
    const pairs: Pair[] = [];
    let next = 0;
    const addUntil = (end: number) => {
      for (; next < end; next++) {
        if (!matched.has(next)) {
          pairs.push([-1, ofB[next]!]);
        }
      }
    };
    for (const [one, partner] of partnerOf) {
      if (partner !== undefined) {
        addUntil(partner);
      }
      pairs.push([one, partner === undefined ? -1 : ofB[partner]!]);
    }
    addUntil(ofB.length);
    return pairs;
  };
}

/** The critical path covers the whole trace, so its differences add up to the difference in duration. */
function causesOf(a: Trace, textsOfA: number[], b: Trace, textsOfB: number[]): Cause[] {
  const causes = new Map<string, Cause>();
  const add = (trace: Trace, texts: number[], sign: number) => {
    const { path, service, operation, status } = trace;
    path.place.forEach((place, i) => {
      if (status[place] === ABSENT) {
        return;
      }
      const cause = {
        service: texts[service[place]!]!,
        name: texts[operation[place]!]!,
        peer: peerOf(trace, place),
        by: 0,
      };
      const key = `${cause.service} ${cause.name} ${cause.peer}`;
      const known = causes.get(key) ?? cause;
      causes.set(key, known);
      known.by += sign * (path.to[i]! - path.from[i]!);
    });
  };
  add(a, textsOfA, -1);
  add(b, textsOfB, 1);
  return [...causes.values()].sort((x, y) => Math.abs(y.by) - Math.abs(x.by));
}

function peerOf(trace: Trace, place: number): string {
  const { host = '', path = '' } = trace.targets?.[place] ?? {};
  const name = operationOf(trace, place);
  const parts = [host === 'ip' ? '' : host, name.includes('/') ? '' : path.replace(ID, '*')];
  return parts.filter((part) => !name.includes(part)).join(path.startsWith('/') ? '' : ' ');
}

export type Change = 'added' | 'removed' | 'slower' | 'faster' | 'failed' | 'recovered' | '';

/** Changes below these shares of the span and of the whole trace are not notable. */
const NOTABLE = 0.1;
const NOTABLE_OF_ALL = 0.01;

/** How a span changed in the second trace. */
export function changeOf({ trace, a: ofA, b: ofB }: Comparison, a: Trace, b: Trace, place: number): Change {
  const [inA, inB] = [ofA[place]!, ofB[place]!];
  if (inA < 0 || inB < 0) {
    return inA < 0 ? 'added' : 'removed';
  }
  if ((a.status[inA] === ERROR) !== (b.status[inB] === ERROR)) {
    return b.status[inB] === ERROR ? 'failed' : 'recovered';
  }
  const [before, after] = [a.length[inA]!, b.length[inB]!];
  const by = after - before;
  const isNotable = Math.abs(by) > NOTABLE * Math.max(before, after) && Math.abs(by) > NOTABLE_OF_ALL * trace.duration;
  return !isNotable ? '' : by > 0 ? 'slower' : 'faster';
}
