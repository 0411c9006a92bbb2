import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

import { ApiError } from '../api/client';
import { interpret, type Interpretation } from '../api/text';
import { visible } from '../api/values';
import { ClockNote } from '../parts/ClockNote';
import { later } from '../parts/later';
import { Problem } from '../parts/Parts';
import { Working } from '../parts/Working';
import { useNotes } from '../state/partial';
import { rangeOf } from '../state/range';
import { change, currentView, show, type View } from '../state/url';
import { Builder } from './Builder';
import { filterOf } from './conditions';
import { useCorrection, useMistake } from './mistake';
import { QueryBox } from './QueryBox';
import { QueryChip } from './QueryChip';
import { RangeField } from './RangeField';
import { isPlain } from './typed';
import { withWordsFunction } from './words';

const Library = later(() => import('./Library').then((menu) => menu.Library));

interface Props {
  view: View;
  action: string;
  /** The view's error, if the view lets this field show it beside the offending part of the query. */
  failure?: unknown;
  /** Whether the view has no selectable time range. */
  timeless?: boolean;
  onAgain(): void;
  /** More controls, before the button. */
  children?: ComponentChildren;
}

/** The query and time range of a view. */
export function QueryBar({ view, action, failure, timeless = false, onAgain, children }: Props) {
  const query = view.q ?? '';
  const [draft, setDraft] = useState(query);
  useLayoutEffect(() => setDraft(query), [query]);
  const [edited, setEdited] = useState<string>();
  const isChip = Boolean(query && view.label) && draft === query && edited !== query;
  const refused = failure instanceof ApiError && failure.type === 'invalid-query' && draft === query;
  const mistake = useMistake(draft, refused);
  const [runs, setRuns] = useState(0);
  const notes = useNotes([query, view.since, view.start, view.end, view.tab, view.by, view.sel, view.tenant, runs]);
  const range = () => rangeOf(currentView());
  const wrong = mistake === 'unknown' ? undefined : mistake;
  const correction = useCorrection(wrong || draft === query ? draft : '', range);
  const [meant, setMeant] = useState<Interpretation>();
  const [notInterpreted, setNotInterpreted] = useState<unknown>();
  const interpreting = useRef<AbortController>();
  useEffect(() => () => interpreting.current?.abort(), []);
  const runQuery = (q: string) => {
    setDraft(q);
    if (q === (currentView().q ?? '')) {
      setRuns(runs + 1);
      onAgain();
    } else {
      change({ q, limit: undefined });
    }
  };
  const run = async (typed: string) => {
    interpreting.current?.abort();
    setNotInterpreted(undefined);
    if (!isPlain(typed)) {
      runQuery(withWordsFunction(typed.trim()));
      return;
    }
    const { signal } = (interpreting.current = new AbortController());
    try {
      const answer = await interpret(typed, range(), signal);
      setMeant(answer);
      if (answer.traceID) {
        show({ p: 'trace', id: answer.traceID });
      } else {
        runQuery(answer.query);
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
          {!timeless && <RangeField view={view} />}
          {children}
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
          <Builder isLabelled={isChip} query={filterOf(draft) ? draft : query} range={range} onRun={run} />
        )}
      </section>
      <Working />
      {meant?.query === query && meant.notes.map((note) => <p class="note">{visible(note)}</p>)}
      <ClockNote />
      {notInterpreted !== undefined && <Problem failure={notInterpreted} />}
      {notes.map((text) => (
        <p class="note">{visible(text)}</p>
      ))}
      {failure !== undefined && !mistake && <Problem failure={failure} />}
    </>
  );
}
