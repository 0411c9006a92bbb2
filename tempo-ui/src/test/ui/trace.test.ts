import { annotationsOf } from '../../main/ui/trace/annotations';
import { aligned } from '../../main/ui/trace/clocks';
import { changeOf, compared } from '../../main/ui/trace/comparison';
import { flameOf } from '../../main/ui/trace/flame';
import { frameworkSpansIn } from '../../main/ui/trace/framework';
import { conversationOf, usageOf } from '../../main/ui/trace/genAi';
import { idOf, nameOf, namesInRun, placeOf, type Time, type Trace } from '../../main/ui/trace/model';
import { outlineOf, type Details } from '../../main/ui/trace/otlp';
import { repeatsIn } from '../../main/ui/trace/repeats';
import { foldingOf, foldingText, revealing, rowsOf, turned } from '../../main/ui/trace/rows';
import { statementOf } from '../../main/ui/trace/statements';
import { shareOf, windowOfWhole } from '../../main/ui/trace/timeAxis';
import { treeOf } from '../../main/ui/trace/tree';
import { equal, test } from './testing';

/**
 * A trace of spans written as `id parent from length service kind name`; the name defaults to the id. A seventh word
 * marks a failure.
 */
function traceOf(...lines: string[]): Trace {
  const spans = lines.map((line) => line.split(' '));
  return treeOf(
    outlineOf(
      {
        resourceSpans: spans.map(([id, parent, from, length, service = 'shop', kind = '3', name = id, failed]) => ({
          resource: { attributes: [{ key: 'service.name', value: { stringValue: service } }] },
          scopeSpans: [
            {
              spans: [
                {
                  traceId: 'a'.repeat(32),
                  spanId: id!.padStart(16, '0'),
                  parentSpanId: parent === '-' ? '' : parent!.padStart(16, '0'),
                  name,
                  status: { code: failed ? 2 : 0 },
                  kind: Number(kind),
                  startTimeUnixNano: String(1000 + Number(from)),
                  endTimeUnixNano: String(1000 + Number(from) + Number(length)),
                },
              ],
            },
          ],
        })),
      },
      'a'.repeat(32),
    ),
  );
}

/** Rows as their names, indented with dots; runs as `3×name`. */
function shown(trace: Trace, fold = '', only?: number[], selected = -1): string[] {
  const folding = revealing(trace, foldingOf(trace, fold), selected);
  const { place, level } = rowsOf(trace, folding, only, selected, frameworkSpansIn(trace));
  return [...place].map(
    (row, i) =>
      '.'.repeat(level[i]!) +
      (row < 0 ? `${trace.runs.count[~row]}×${namesInRun(trace, ~row).join('+')}` : nameOf(trace, row) || '?'),
  );
}

const path = (trace: Trace) =>
  [...trace.path.place].map((place, i) => `${nameOf(trace, place)} ${trace.path.from[i]}-${trace.path.to[i]}`);

test('spans stand below their parents, also if those are absent or go in circles', () => {
  const trace = traceOf('d 9 5 2', 'c a 6 9', 'b a 2 3', 'a - 0 20', 'e f 7 1', 'f e 8 1');
  equal(shown(trace), ['a', '.b', '.c', '?', '.d', 'f', '.e']);
  equal([trace.absent, trace.duration, [...trace.self]], [1, 20, [8, 3, 9, 0, 2, 1, 1]]);
  equal(idOf(trace, placeOf(trace, '9')), '9'.padStart(16, '0'));
});

test('the critical path is what a trace waited for', () => {
  equal(path(traceOf('a - 0 100', 'b a 10 50', 'c a 10 80', 'd a 92 4', 'e c 20 90')), [
    'a 96-100',
    'a 90-92',
    'a 0-10',
    'c 10-20',
    'e 20-90',
    'd 92-96',
  ]);
  // Two sequential spans that overlap because of millisecond clocks.
  equal(path(traceOf('a - 0 2000', 'b a 0 1001', 'c a 1000 1000')), ['b 0-1000', 'c 1000-2000']);
  // The parent of b is missing.
  equal(path(traceOf('a - 0 100', 'b 9 60 80')), ['a 0-100']);
});

test('rows are folded by rule and by hand', () => {
  const trace = traceOf('a - 0 20', 'b a 1 9', 'c b 2 3', 'd c 2 1', 'e a 12 3');
  equal(shown(trace, '2'), ['a', '.b', '.e']);
  equal(shown(trace, foldingText(trace, turned(foldingOf(trace, '2'), placeOf(trace, 'b')))), ['a', '.b', '..c', '.e']);
  equal(shown(trace, '2', undefined, placeOf(trace, 'd')), ['a', '.b', '..c', '...d', '.e']);
  equal(shown(trace, '', [placeOf(trace, 'c')]), ['a', '.b', '..c']);
  equal(shown(trace, 'path'), ['a', '.b', '..c', '...d', '.e']);
});

test('equal siblings are one row until they are opened', () => {
  const reads = Array.from({ length: 12 }, (_, i) => `${i + 100} a ${2 * i} 1 db 3 read`);
  const trace = traceOf('a - 0 99', ...reads, 'c 105 10 1', 'b a 50 1 db 3 write');
  equal(shown(trace), ['a', '.12×read', '.write']);
  equal([...trace.runs.total], [12]);
  const opened = foldingText(trace, turned(foldingOf(trace), -1));
  equal(shown(trace, opened).slice(0, 9), [
    'a',
    '.12×read',
    '..read',
    '..read',
    '..read',
    '..read',
    '..read',
    '..read',
    '...c',
  ]);
  equal(shown(trace, '', undefined, placeOf(trace, 'c')), shown(trace, opened));
  equal(shown(trace, '', [placeOf(trace, 'c')]), ['a', '.read', '..c']);
});

test('clocks are aligned by service, but not for messages', () => {
  const trace = traceOf(
    'a - 100 100 web',
    'b a 40 60 db',
    'c a 102 20 db',
    'd b 45 10 disk',
    'm a 190 5 web 4',
    'r m 300 5 mail 5',
  );
  const { trace: moved, moves } = aligned(trace);
  equal([trace.skew, moved.from.length], [60, 6]);
  equal(moves, [{ service: trace.texts.indexOf('db'), by: 69 }]);
  equal(Object.fromEntries([...moved.from].map((from, place) => [nameOf(moved, place), from])), {
    a: 0,
    b: 9,
    d: 14,
    c: 71,
    m: 90,
    r: 200,
  });
  equal(moved.start, trace.start + 60n);
});

test('two traces become one tree', () => {
  const a = traceOf('a - 0 100', 'b a 5 10', 'c a 20 10', 'd c 21 5', 'e a 40 9 db 3 read', 'f a 50 9 db 3 read');
  const b = traceOf('1 - 0 160 shop 3 a', '2 1 5 70 shop 3 b', '3 1 80 5 cache 3 get', '4 1 90 9 db 3 read');
  const both = compared(a, b);
  equal(shown(both.trace), ['a', '.b', '.c', '..d', '.get', '.read', '.read']);
  equal(
    Array.from(both.trace.name, (_, place) => changeOf(both, a, b, place)),
    ['slower', 'slower', 'removed', 'removed', 'added', '', 'removed'],
  );
  equal(idOf(both.trace, 5), '4'.padStart(16, '0'));
  const [cause] = both.causes;
  equal([both.trace.texts[cause!.name], cause!.by], ['b', 60]);
});

test('a span with errors is not folded away with its siblings', () => {
  const reads = Array.from({ length: 25 }, (_, i) => `${i + 100} a ${2 * i} 1 db 3 read`);
  equal(shown(traceOf('a - 0 99', ...reads, 'c 112 24 1 db 3 lock !')), [
    'a',
    '.12×read',
    '.read',
    '..lock',
    '.12×read',
  ]);
});

test('a flame graph merges equal calls, and makes room for parallel ones', () => {
  const trace = traceOf('a - 0 100', 'b a 0 60 db 3 read', 'c a 0 60 db 3 read', 'd a 60 40 db 3 write', 'e d 60 10');
  const frames = (focus: number, time: Time = 'self') =>
    flameOf(trace, focus, time).map(
      ({ place, spans, total, left, width }) => `${spans}×${nameOf(trace, place)} ${total} ${left}+${width}`,
    );
  equal(frames(-1), ['1×a 100 0+1', '2×read 120 0+0.75', '1×write 40 0.75+0.25', '1×e 10 0.75+0.0625']);
  equal(frames(-1, 'path'), ['1×a 100 0+1', '2×read 120 0+0.6', '1×write 40 0.6+0.4', '1×e 10 0.6+0.1']);
  equal(frames(placeOf(trace, 'd')), ['1×a 100 0+1', '1×write 40 0+1', '1×e 10 0+0.25']);
});

function detailsWith(values: Record<string, string>): Details {
  return {
    start: 0n,
    id: '',
    kind: 3,
    message: '',
    attributes: Object.entries(values).map(([key, stringValue]) => ({ key, value: { stringValue } })),
    events: [],
    links: [],
    resource: [],
    scope: '',
  };
}

test('tokens count once, whether the agent or the calls below it have them', () => {
  const sums = (...tokens: string[]) => {
    const { genAi } = annotationsOf(traceOf('a - 0 9', 'b a 1 1', 'c a 2 1'), (place) =>
      detailsWith({ 'llm.model_name': 'small', 'gen_ai.usage.input_tokens': tokens[place]! }),
    );
    return [genAi.calls, genAi.input];
  };
  equal(
    [sums('30', '10', '20'), sums('30', '', ''), sums('30', '10', ''), sums('20', '10', '20')],
    Array(4).fill([2, 30]),
  );
});

test('tokens may have the keys of a provider, and unknown ones have no sum', () => {
  const usage = (values: Record<string, string>) => usageOf(detailsWith(values).attributes);
  const model = { 'gen_ai.request.model': 'small' };
  equal(usage({ ...model, cache_read_input_tokens: '9', input_tokens: '4', 'usage.completion_tokens': '2' }), {
    model: 'small',
    input: 13,
    output: 2,
  });
  equal(usage({ input_tokens: '4' }), {});
  const { calls, input, output } = annotationsOf(traceOf('a - 0 9'), () => detailsWith(model)).genAi;
  equal([calls, input, output], [1, undefined, undefined]);
});

test('cached tokens count once, whether or not the input includes them', () => {
  const inputOf = (input: number, read: number, written: number) =>
    usageOf(
      detailsWith({
        'gen_ai.usage.input_tokens': String(input),
        'gen_ai.usage.cache_read.input_tokens': String(read),
        'gen_ai.usage.cache_creation.input_tokens': String(written),
      }).attributes,
    ).input;
  equal([inputOf(7, 900, 0), inputOf(907, 900, 0), inputOf(7, 900, 50), inputOf(957, 900, 50)], [907, 907, 957, 957]);
});

test('only long stretches in which no span runs are folded', () => {
  const second = 1e9;
  const windowOf = (...times: number[][]) =>
    windowOfWhole(
      traceOf(...times.map(([from, length], i) => `${i + 1} ${i > 0 ? 1 : '-'} ${from! * second} ${length! * second}`)),
    );
  const late = windowOf([0, 1], [0, 2], [3, 1], [150, 3]);
  equal(late.idle, [{ from: 4 * second, to: 150 * second }]);
  equal(
    [0, 4, 77, 150, 153].map((at) => Math.round(100 * shareOf(late, at * second))),
    [0, 48, 56, 64, 100],
  );
  equal(windowOf([0, 200], [150, 3]).idle, undefined);
  equal(windowOf([0, 3], [8, 3]).idle, undefined);
  equal(windowOf([0, 0.01], [0.5, 0.01]).idle, undefined);
});

test('siblings with the same start are ordered by their end', () => {
  equal(shown(traceOf('a - 0 9', 'b a 1 5', 'c a 1 2', 'd a 1 3')), ['a', '.c', '.d', '.b']);
});

test('a loop is folded even if its calls do not take turns', () => {
  const calls = [...'pqppqqpqpqqppqpqppqqpqpq'].map((name, i) => `${100 + i} a ${2 + i} 1 shop 3 ${name}`);
  equal(shown(traceOf('a - 0 99', 'b a 1 1', ...calls, 'c a 50 1')), ['a', '.b', '.12×p+q', '.c']);
});

test('statements that differ only in their values are equal', () => {
  const named = (text: string) => statementOf(detailsWith({ 'db.query.text': text }).attributes);
  equal(
    named("/* a */ SELECT t1.a FROM t1\n WHERE b IN (1, -2.5) AND c = 'it''s' AND d = $1::int"),
    'SELECT t1.a FROM t1 WHERE b IN (?) AND c = ? AND d = ?::int',
  );
  equal(named('GET session:7'), undefined);
});

test('the statement beside a name keeps its table and values in view', () => {
  const details = detailsWith({ 'db.statement': `SELECT\n${'title,\n'.repeat(50)}id\nFROM books WHERE id = 7` });
  equal(annotationsOf(traceOf('a - 0 9'), () => details).spans[0]!.about, 'SELECT … FROM books WHERE id = 7');
});

test('a span without a start does not lengthen its trace', () => {
  const trace = traceOf('a - 0 40', 'b a -1000 0', 'c a -1000 1040');
  equal([String(trace.start), trace.duration, trace.count], ['1000', 40, 3]);
});

function lines(values: Record<string, string>): string[] {
  return conversationOf(detailsWith(values)).map(
    ({ role, parts }) => `${role}: ${parts.map(({ label, text }) => [label, text].filter(Boolean).join(' ')).join()}`,
  );
}

test("conversations of Vercel's AI SDK are read", () => {
  const call = { toolCallId: 'c1', toolName: 'hours' };
  equal(
    lines({
      'ai.prompt.messages': JSON.stringify([
        { role: 'user', content: [{ type: 'text', text: 'Open?' }] },
        { role: 'assistant', content: [{ type: 'tool-call', ...call, input: { day: 1 } }] },
        { role: 'tool', content: [{ type: 'tool-result', ...call, output: { type: 'json', value: [9, 18] } }] },
      ]),
      'ai.response.text': 'One moment.',
      'ai.response.toolCalls': JSON.stringify([{ ...call, input: '{"day":2}' }]),
    }),
    [
      'user: Open?',
      'assistant: calls hours {"day":1}',
      'tool: result [9,18]',
      'assistant: One moment.,calls hours {"day":2}',
    ],
  );
  equal(lines({ 'ai.prompt': '{"system":"Be brief.","prompt":"Open?"}' }), ['system: Be brief.', 'user: Open?']);
  equal(lines({ 'ai.toolCall.name': 'hours', 'ai.toolCall.args': '{}', 'ai.toolCall.result': '9' }), [
    'assistant: calls hours {}',
    'tool: result 9',
  ]);
});

test('conversations of OpenInference are read', () => {
  equal(
    lines({
      'openinference.span.kind': 'LLM',
      'input.value': 'the whole request',
      'llm.input_messages.10.message.role': 'user',
      'llm.input_messages.10.message.contents.0.message_content.text': 'Open?',
      'llm.input_messages.2.message.role': 'system',
      'llm.input_messages.2.message.content': 'Be brief.',
      'llm.output_messages.0.message.tool_calls.0.tool_call.function.name': 'hours',
      'llm.output_messages.0.message.tool_calls.0.tool_call.function.arguments': '{}',
    }),
    ['system: Be brief.', 'user: Open?', 'assistant: calls hours {}'],
  );
  const values = { 'tool.name': 'hours', 'input.value': '1', 'output.value': '9' };
  equal(lines({ 'openinference.span.kind': 'TOOL', ...values }), ['assistant: calls hours 1', 'tool: result 9']);
  equal(lines(values), []);
});

test('conversations are read in the current and in older forms, also if they are cut', () => {
  equal(
    lines({
      'gen_ai.output.messages':
        '[{"role":"assistant","parts":[{"type":"tool_call","name":"find","arguments":{"id":7}}]}]',
    }),
    ['assistant: calls find {"id":7}'],
  );
  equal(
    lines({ 'gen_ai.prompt.0.role': 'user', 'gen_ai.prompt.0.content': 'Hi', 'gen_ai.completion.0.content': 'Hello' }),
    ['user: Hi', 'assistant: Hello'],
  );
  equal(lines({ 'gen_ai.input.messages': '[{"role":"user","content":"Hi"},null]' }), ['user: Hi', 'unknown: ']);
  equal(lines({ 'gen_ai.input.messages': '[{"role":"us' }), ['input: [{"role":"us']);
});

test('a loop with two statements is one row, and each is reported as repeated', () => {
  const loop = Array.from(
    { length: 25 },
    (_, i) => `${100 + i} 1 ${4 * i} ${i % 2 === 0 ? 3 : 1} shop 3 ${i % 2 === 0 ? 'price' : 'stock'}`,
  );
  const trace = traceOf('1 - 0 100 shop 2 cart', ...loop);
  equal(shown(trace), ['cart', '.12×price+stock', '.price']);
  equal(
    repeatsIn(trace).map(({ place, calls, time }) => [nameOf(trace, place), calls, time]),
    [
      ['price', 13, 39],
      ['stock', 12, 12],
    ],
  );
});

test('parallel calls count their time once, and quick ones are not reported', () => {
  const calls = (name: string, first: number, length: number) =>
    Array.from({ length: 10 }, (_, i) => `${first + i} 1 ${i} ${length} shop 3 ${name}`);
  const trace = traceOf('1 - 0 200 shop 2 search', ...calls('shard', 100, 50), ...calls('cache', 200, 1));
  equal(
    repeatsIn(trace).map(({ calls, time }) => [calls, time]),
    [[10, 59]],
  );
});

test('framework spans have no rows, unless they are slow, selected or folded, or an error began in them', () => {
  const trace = traceOf(
    '1 - 0 100 shop 2 checkout failed',
    '2 1 0 1 shop 1 middleware',
    '3 1 1 30 shop 1 middleware',
    '4 1 31 60 shop 1 router failed',
    '5 4 32 58 shop 1 middleware',
    '6 5 33 56 shop 3 call failed',
    '7 1 92 1 shop 1 router failed',
  );
  equal(shown(trace), ['checkout', '.middleware', '.call', '.router']);
  equal(shown(trace, '', undefined, placeOf(trace, '4')), ['checkout', '.middleware', '.router', '..call', '.router']);
  equal(shown(trace, '2'), ['checkout', '.middleware', '.router', '.router']);
});
