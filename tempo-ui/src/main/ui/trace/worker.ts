import { Analysis } from './analysis';
import { run, type Call, type Reply } from './analyst';

const analysis = new Analysis();

addEventListener('message', ({ data: { id, method, parameters } }: MessageEvent<Call>) => {
  let reply: Reply;
  const columns: ArrayBuffer[] = [];
  try {
    reply = { id, result: withOwnColumns(run(analysis, method, parameters), columns) };
  } catch (failure) {
    reply = { id, failure: failure instanceof Error ? failure.message : String(failure) };
  }
  postMessage(reply, { transfer: columns });
});

/**
 * Copies a result so that its columns can be transferred. That takes a fraction of the time that browsers need to clone
 * large messages, most of which the page would spend.
 *
 * @param columns receives the buffers to transfer
 */
function withOwnColumns(answer: unknown, columns: ArrayBuffer[]): unknown {
  if (ArrayBuffer.isView(answer)) {
    const copy = (answer as Uint8Array).slice();
    columns.push(copy.buffer);
    return copy;
  }
  return answer?.constructor === Object
    ? Object.fromEntries(Object.entries(answer).map(([name, part]) => [name, withOwnColumns(part, columns)]))
    : answer;
}
