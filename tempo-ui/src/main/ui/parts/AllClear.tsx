import { tracesOf } from '../api/search';
import { useAnswer, type Answer } from '../state/answer';
import type { Range } from '../state/range';

interface Props {
  title: string;
  text: string;
  query: string;
  range: Range;
  /** The answer that found nothing. */
  after: Answer<unknown>;
}

/** Says that nothing is wrong, unless there are no traces that could show it. */
export function AllClear({ title, text, query, range, after }: Props) {
  const { value, running } = useAnswer(
    (signal) => tracesOf({ query: query || '{ }', range, limit: 1 }, signal),
    [range.start, range.end],
    { key: ['any trace', query], after },
  );
  const isEmpty = value?.length === 0;
  return running && !value ? null : (
    <div class={running ? 'nothing older' : 'nothing'}>
      <h1>{isEmpty ? 'No traces in this time' : title}</h1>
      <p>{isEmpty ? `No trace ${query ? 'matches the query' : 'has arrived'}, so nothing was checked.` : text}</p>
    </div>
  );
}
