import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { ApiError } from '../api/client';
import type { Interpretation } from '../api/text';
import { visible } from '../api/values';
import { ClockNote } from '../parts/ClockNote';
import { later } from '../parts/later';
import { Problem } from '../parts/Parts';
import { Working } from '../parts/Working';
import { typedIn } from '../state/chosen';
import { useNotes } from '../state/partial';
import { rangeOf } from '../state/range';
import { change, currentView, show, type View } from '../state/url';
import { Builder } from './Builder';
import { conditionText, filterOf, splitExclusion } from './conditions';
import { useCorrection, useMistake } from './mistake';
import { QueryBox } from './QueryBox';
import { QueryChip } from './QueryChip';
import { RangeField } from './RangeField';
import { withoutComments } from './tokens';
import { timeOfListed, translate } from './translate';
import { isPlain, retyped } from './typed';
import { withWordsFunction } from './words';

const Library = later(() => import('./Library').then((menu) => menu.Library));

/** This note only repeats the query field. */
const RESTATES_NEGATION = /^Traces that have a span with /;

interface Props {
  view: View;
  action: string;
  /** The view's error, if the view lets this field show it beside the offending part of the query. */
  failure?: unknown;
  onAgain(): void;
}

/** The query and time range of a view. */
export function QueryBar({ view, action, failure, onAgain }: Props) {
  const query = view.q ?? '';
  const text = typedIn(view);
  const [draft, setDraft] = useState(text);
  useLayoutEffect(() => setDraft(text), [text]);
  const [edited, setEdited] = useState<string>();
  const isChip = Boolean(query && view.label) && draft === text && edited !== query;
  const refused = failure instanceof ApiError && failure.type === 'invalid-query' && draft === query;
  const mistake = useMistake(draft, refused);
  const notes = useNotes();
  const range = () => rangeOf(currentView());
  const wrong = mistake === 'unknown' ? undefined : mistake;
  const correction = useCorrection(wrong || draft === query ? draft : '', range);
  const [meant, setMeant] = useState<Interpretation>();
  const [notInterpreted, setNotInterpreted] = useState<unknown>();
  const interpreting = useRef<AbortController>();
  useEffect(() => () => interpreting.current?.abort(), []);
  const runQuery = (q: string, typed = q, time?: View) => {
    setDraft(typed);
    const now = currentView();
    const parameters = { q, typed: typed === q ? undefined : typed };
    if (q !== (now.q ?? '') || time) {
      change({ ...parameters, ...time, limit: undefined });
      return;
    }
    if (typed !== typedIn(now)) {
      change(parameters, true);
    }
    onAgain();
  };
  // A filter is added to the typed text, provided that the text then means the same as the query.
  const applyFilter = async (q: string) => {
    const typed = q && (query === '' || isPlain(text)) ? retyped(text, query, q) : undefined;
    interpreting.current?.abort();
    const { signal } = (interpreting.current = new AbortController());
    const meaning = typed ? await translate(typed, range(), signal).catch(() => undefined) : undefined;
    if (!signal.aborted) {
      runQuery(q, meaning && isSame(meaning.query, q) ? typed : q);
    }
  };
  const run = async (typed: string) => {
    interpreting.current?.abort();
    setNotInterpreted(undefined);
    if (!isPlain(typed)) {
      const bare = withoutComments(typed);
      runQuery(withWordsFunction(bare), bare === typed.trim() ? undefined : typed.trim());
      return;
    }
    const { signal } = (interpreting.current = new AbortController());
    try {
      const answer = await translate(typed, range(), signal);
      setMeant(answer);
      if (answer.traceID) {
        const { q, since, start, end, order } = currentView();
        show({ p: 'trace', id: answer.traceID, q, since, start, end, order });
      } else {
        runQuery(answer.query, typed.trim(), timeOfListed(answer, range()));
      }
    } catch (reason) {
      if (!signal.aborted) {
        setNotInterpreted(reason);
      }
    }
  };
  return (
    <>
      <section class="ask" aria-label="Query">
        <div class="line">
          <div class="query">
            {isChip ? (
              <QueryChip view={view} onEdit={() => setEdited(query)} />
            ) : (
              <QueryBox
                text={draft}
                range={range}
                mistake={wrong && correction ? { ...wrong, message: '' } : wrong}
                onChange={setDraft}
                onRun={run}
                focused={edited !== undefined}
              />
            )}
            <Library query={draft} onRun={run} />
          </div>
          <RangeField view={view} />
          <button type="button" class="main run" onClick={() => run(draft)}>
            {action}
          </button>
        </div>
        {correction && (
          <p class="correction" role="status">
            {wrong
              ? 'This is not valid TraceQL. Did you mean'
              : 'A duration without a unit is in nanoseconds. Did you mean'}
            <button type="button" class="chip" onClick={() => run(correction)}>
              <code>{visible(correction)}</code>
            </button>
          </p>
        )}
        {(!mistake || filterOf(query)) && (
          <Builder
            isLabelled={isChip}
            isTyped={isPlain(text)}
            isFolded={action !== 'Search'}
            query={draft && filterOf(draft) ? draft : query}
            range={range}
            onRun={applyFilter}
          />
        )}
        {text !== query && (
          <details class="translation">
            <summary>TraceQL</summary>
            <code>{visible(query)}</code>
          </details>
        )}
      </section>
      <Working />
      {meant?.query === query &&
        meant.notes.filter((note) => !RESTATES_NEGATION.test(note)).map((note) => <p class="note">{visible(note)}</p>)}
      <ClockNote />
      {notInterpreted !== undefined && <Problem failure={notInterpreted} />}
      {notes.map((text) => (
        <p class="note">{visible(text)}</p>
      ))}
      {/* Only the query field shows a mistake. */}
      {failure !== undefined && (!mistake || isChip) && <Problem failure={failure} />}
    </>
  );
}

/** Whether two queries have the same conditions, in any order. */
function isSame(a: string, b: string): boolean {
  const [first, second] = [a, b].map((query) => {
    const { stage, rest } = splitExclusion(query);
    return `${stage} ${filterOf(rest)?.map(conditionText).sort() ?? rest}`;
  });
  return first === second;
}
