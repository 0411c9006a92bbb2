import { tracesOf } from '../api/search';
import { useAnswer } from '../state/answer';
import type { Range } from '../state/range';

/** Says that nothing is wrong, unless there are no traces that could show it. */
export function AllClear({ title, text, query, range }: { title: string; text: string; query: string; range: Range }) {
  const { value, running } = useAnswer(
    (signal) => tracesOf({ query: query || '{ }', range, limit: 1 }, signal),
    [range.start, range.end],
    { key: ['any trace', query] },
  );
  const isEmpty = value?.length === 0;
  return running ? null : (
    <div class="nothing">
      <h1>{isEmpty ? 'No traces in this time' : title}</h1>
      <p>{isEmpty ? `No trace ${query ? 'matches the query' : 'has arrived'}, so nothing was checked.` : text}</p>
    </div>
  );
}
