import { Analysis } from '../../main/ui/trace/analysis';
import { idOf, type Trace } from '../../main/ui/trace/model';
import { cases } from './pairing.json';
import { equal, test } from './testing';

/** Opens spans as `pairing.json` writes them, with their starts and durations in milliseconds. */
function opened(lines: string[], times: number[][] = []): { analysis: Analysis; trace: Trace } {
  const resourceSpans = lines.map((line, i) => {
    const [id, parent, service, kind, name, ...pairs] = line.split('|');
    const [from = i, length = 100] = times[i] ?? [];
    const span = {
      traceId: 'a'.repeat(32),
      spanId: id!.padStart(16, '0'),
      parentSpanId: parent!.padStart(16, '0'),
      name,
      kind: Number(kind),
      startTimeUnixNano: String(1e6 * (1e4 + from)),
      endTimeUnixNano: String(1e6 * (1e4 + from + length)),
      attributes: pairs
        .map((pair) => pair.split(/=(.*)/))
        .map(([key, stringValue]) => ({ key, value: { stringValue } })),
    };
    return {
      resource: { attributes: [{ key: 'service.name', value: { stringValue: service } }] },
      scopeSpans: [{ spans: [span] }],
    };
  });
  const analysis = new Analysis();
  analysis.openFile(JSON.stringify({ resourceSpans }), '');
  return { analysis, trace: analysis.refined(new Int32Array(), true, times.length > 0).trace };
}

for (const [name, [first, second]] of Object.entries(cases)) {
  test(`pairing: ${name}`, () => {
    const [a, b] = [opened(first!), opened(second!)];
    const both = a.analysis.compared(b.trace);
    const pairs = [...both.a].flatMap((inA, place) =>
      inA < 0 || both.b[place]! < 0 ? [] : `${Number(idOf(a.trace, inA))}=${Number(idOf(b.trace, both.b[place]!))}`,
    );
    const shared = first!.map((line) => line[0]!).filter((id) => second!.some((line) => line[0] === id));
    equal(pairs.sort(), shared.map((id) => `${id}=${id}`).sort());
  });
}

test('a comparison names the host and the path of the call that was added', () => {
  const call = (id: number, path: string) => `${id}|1|web|3|GET|url.full=http://gw${path}`;
  const a = opened(
    ['1||web|2|GET /', call(2, '/price/71')],
    [
      [0, 10],
      [0, 10],
    ],
  );
  const b = opened(
    ['1||web|2|GET /', call(3, '/fraud/12'), call(2, '/price/93')],
    [
      [0, 60],
      [0, 50],
      [50, 10],
    ],
  );
  equal(
    a.analysis
      .compared(b.trace)
      .causes.filter(({ by }) => by !== 0)
      .map(({ peer, by }) => [peer, by]),
    [['gw/fraud/*', 50e6]],
  );
});

test('statistics and the flame graph read the aligned trace', () => {
  const { analysis, trace } = opened(
    ['1||a|2|x', '2|1|b|2|x', '3|2|b|3|call', '4|3|c|2|x'],
    [
      [0, 300],
      [-4980, 260],
      [-4935, 170],
      [2065, 170],
    ],
  );
  equal(trace.duration, 300e6);
  equal(
    analysis.groups('service').map(({ name, self, path }) => `${name} ${self! / 1e6} ${path! / 1e6}`),
    ['c 170 170', 'b 90 90', 'a 40 40'],
  );
  equal(
    analysis.flame(-1, 'path').map(({ self }) => self / 1e6),
    [40, 90, 0, 170],
  );
  equal(analysis.detailsOf(3)?.id, '4'.padStart(16, '0'));
});

test('two hosts of one service are aligned, but a job that runs after its request is not moved', () => {
  const times = [
    [0, 100],
    [4000, 50],
  ];
  equal(opened(['1||a|3|call', '2|1|a|2|serve'], times).trace.duration, 100e6);
  equal(opened(['1||a|2|accept', '2|1|worker|1|job'], times).trace.duration, 4050e6);
});
