import { useState } from 'preact/hooks';

import { timeOfListed, translate } from '../../query/translate';
import { isPlain } from '../../query/typed';
import { useAnswer } from '../../state/answer';
import { typedIn } from '../../state/chosen';
import { rangeOf } from '../../state/range';
import { change, type View } from '../../state/url';

/** Whether the query of the address can run. Words, `key=value` or a trace id are first replaced, as if typed. */
export function useTraceQl(view: View): boolean {
  const [asItIs, setAsItIs] = useState('');
  const { q = '' } = view;
  const isReady = !isPlain(q) || q === asItIs;
  const { failure } = useAnswer(
    async (signal) => {
      if (!isReady) {
        const meant = await translate(q, rangeOf(view), signal);
        const search = { q: meant.query, typed: q, ...timeOfListed(meant, rangeOf(view)) };
        setAsItIs(meant.query);
        change(meant.traceID ? { p: 'trace', id: meant.traceID, q: undefined } : search, true);
      }
    },
    [q, isReady, view.tenant],
    { inBackground: true },
  );
  // A key is searched as a word if the time range does not have it, so such a text may mean more in another range.
  const typed = typedIn(view);
  useAnswer(
    async (signal) => {
      if (typed !== q && q.includes('words(') && /[=<>~:]/.test(typed) && isPlain(typed)) {
        const { query, traceID } = await translate(typed, rangeOf(view), signal);
        if (!traceID && query !== q) {
          change({ q: query, typed }, true);
        }
      }
    },
    [typed, view.since, view.start, view.end],
    { inBackground: true },
  );
  // After a failure, the page says what is wrong.
  return isReady || failure !== undefined;
}
