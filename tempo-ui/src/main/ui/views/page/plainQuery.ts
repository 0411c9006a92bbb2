import { useEffect, useState } from 'preact/hooks';

import { translate } from '../../query/translate';
import { isPlain } from '../../query/typed';
import { rangeOf } from '../../state/range';
import { change, type View } from '../../state/url';

/** Whether the query of the address can run. Words, `key=value` or a trace id are first replaced, as if typed. */
export function useTraceQl(view: View): boolean {
  const [asItIs, setAsItIs] = useState('');
  const { q = '' } = view;
  const isReady = !isPlain(q) || q === asItIs;
  useEffect(() => {
    const control = new AbortController();
    if (!isReady) {
      translate(q, rangeOf(view), control.signal).then(
        ({ query, traceID }) => {
          setAsItIs(query);
          change(traceID ? { p: 'trace', id: traceID, q: undefined } : { q: query, typed: q }, true);
        },
        // The page then says what is wrong.
        () => control.signal.aborted || setAsItIs(q),
      );
    }
    return () => control.abort();
  }, [q, isReady]);
  return isReady;
}
