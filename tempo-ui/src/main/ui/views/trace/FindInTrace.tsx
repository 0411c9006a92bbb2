import { useEffect, useState } from 'preact/hooks';

import { count } from '../../parts/format';
import { useAnswer } from '../../state/answer';
import { change, useView } from '../../state/url';
import type { OpenTrace } from '../../trace/openTrace';

const NONE = new Int32Array();
const PAUSE_MILLIS = 200;

/** The positions of the spans that contain a text or match a filter; undefined during the search, none if it fails. */
export function useFound(open: OpenTrace, find: string): { places: Int32Array | undefined; failure: unknown } {
  const { value, failure, running } = useAnswer(
    async (signal) => (find.trim() === '' ? NONE : open.find(find, signal)),
    [open, find],
  );
  return { places: running ? undefined : (value ?? NONE), failure };
}

/** The find field, and navigation through its matches. */
export function FindInTrace({
  places,
  selected,
  onStep,
}: {
  places: Int32Array | undefined;
  selected: number;
  onStep(forward: boolean): void;
}) {
  const view = useView();
  const find = view.find ?? '';
  const matches = places?.length ?? 0;
  const position = (places?.indexOf(selected) ?? -1) + 1;
  const [typed, setTyped] = useState(find);
  useEffect(() => setTyped(find), [find]);
  useEffect(() => {
    // An unfinished filter would only give an error.
    const timer =
      typed !== find && !/^\s*\{(?![^]*\}\s*$)/.test(typed)
        ? setTimeout(() => change({ find: typed }, true), PAUSE_MILLIS)
        : undefined;
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <div class="find" role="search">
      <input
        id="find"
        type="search"
        aria-label="Find in this trace"
        placeholder="Find text or { status = error }"
        value={typed}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onKeyDown={(event) => {
          if (event.key === 'Enter' && event.currentTarget.value === find) {
            onStep(!event.shiftKey);
          } else if (event.key === 'Enter') {
            change({ find: event.currentTarget.value }, true);
          }
        }}
      />
      {find !== '' && (
        <>
          <span role="status">
            {!places
              ? '…'
              : matches === 0
                ? 'none'
                : position > 0
                  ? `${position} of ${matches.toLocaleString('en')}`
                  : count(matches, 'match', 'matches')}
          </span>
          <button
            type="button"
            class="quiet icon"
            aria-label="Previous match"
            disabled={matches === 0}
            onClick={() => onStep(false)}
          >
            ↑
          </button>
          <button
            type="button"
            class="quiet icon"
            aria-label="Next match"
            disabled={matches === 0}
            onClick={() => onStep(true)}
          >
            ↓
          </button>
          <label class="check">
            <input
              type="checkbox"
              checked={view.only === '1'}
              onChange={(event) => change({ only: event.currentTarget.checked ? '1' : undefined }, true)}
            />{' '}
            matches only
          </label>
        </>
      )}
    </div>
  );
}
