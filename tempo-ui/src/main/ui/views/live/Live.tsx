import { useEffect, useRef, useState } from 'preact/hooks';

import { ApiError, askJson } from '../../api/client';
import { NO_ROOT, type FoundTrace, type SearchAnswer } from '../../api/search';
import { count } from '../../parts/format';
import { QueryBar } from '../../query/QueryBar';
import { pause } from '../../state/clock';
import { useView } from '../../state/url';
import { Clear } from '../search/Clear';
import { LiveSwitch } from '../search/LiveSwitch';
import { Results, hasFailed, newestFirst } from '../search/Results';
import { withKnown } from '../search/useSearch';

const EVERY_MILLIS = 2000;
const FIRST = 20;
const AT_ONCE = 300;
const KEPT = 200;
const BEATS = 60;

interface Beat {
  arrived: number;
  failed: number;
}

interface Arrived {
  shown: FoundTrace[];
  /** Traces that arrived while the list is paused. */
  waiting: FoundTrace[];
  /** The new traces in each of the latest responses. */
  beats: Beat[];
  /** Whether more traces arrived at once than were requested. */
  tooMany: boolean;
}

const NOTHING: Arrived = { shown: [], waiting: [], beats: [], tooMany: false };

/** Traces that match, as they arrive. */
export function Live() {
  const view = useView();
  const query = view.q ?? '';
  const [again, setAgain] = useState(0);
  const [paused, setPaused] = useState(false);
  const still = useRef(false);
  still.current = paused;
  const [{ shown, waiting, beats, tooMany }, setArrived] = useState(NOTHING);
  const [failure, setFailure] = useState<unknown>();
  useEffect(() => {
    document.title = 'Live – tempo';
    const control = new AbortController();
    let cursor = '0';

    const look = async (): Promise<void> => {
      try {
        const limit = cursor === '0' ? FIRST : AT_ONCE;
        const answer = await askJson<SearchAnswer & { cursor: string }>(
          'api/search',
          { q: withKnown(query), limit, cursor },
          control.signal,
        );
        const first = cursor === '0';
        cursor = answer.cursor;
        setArrived((old) => merged(old, newestFirst(answer.traces ?? []), first, still.current));
        setFailure(undefined);
      } catch (reason) {
        if (control.signal.aborted) {
          return;
        }
        setFailure(reason);
        if (reason instanceof ApiError && !reason.isTemporary) {
          return; // a retry would not help
        }
      }
      void pause(EVERY_MILLIS).then(look);
    };
    setArrived(NOTHING);
    void look();
    return () => {
      control.abort();
    };
  }, [query, view.tenant, again]);
  const goOn = () => {
    setPaused(false);
    setArrived((old) => ({ ...old, shown: [...old.waiting, ...old.shown].slice(0, KEPT), waiting: [] }));
  };
  const most = Math.max(4, ...beats.map(({ arrived }) => arrived));
  return (
    <>
      <QueryBar view={view} action="Watch" failure={failure} onAgain={() => setAgain((n) => n + 1)} timeless>
        <LiveSwitch view={view} isLive />
      </QueryBar>
      <div class="summary">
        <span class={paused || failure !== undefined ? 'pulse off' : 'pulse'} aria-hidden="true" />
        <p role="status">
          {paused ? <b>Paused</b> : <b>Live</b>}
          {paused && waiting.length > 0 && ` · ${count(waiting.length, 'new trace')}`}
          {tooMany && ' · more arrive than can be shown: narrow the query'}
        </p>
        <svg class="beats" width={BEATS * 4} height="24" aria-hidden="true">
          {beats.map(({ arrived, failed }, i) => {
            const x = (BEATS - beats.length + i) * 4;
            const [all, bad] = [(23 * arrived) / most, (23 * failed) / most];
            return (
              <g key={i}>
                <rect x={x} width={3} y={24 - Math.max(1, all)} height={Math.max(1, all)} />
                <rect class="bad" x={x} width={3} y={24 - bad} height={bad} />
              </g>
            );
          })}
        </svg>
        <Clear />
        <button type="button" class={paused ? 'main' : ''} onClick={() => (paused ? goOn() : setPaused(true))}>
          {paused ? 'Resume' : 'Pause'}
        </button>
      </div>
      {shown.length > 0 ? (
        <Results traces={shown} view={{ q: view.q, from: 'live' }} />
      ) : (
        failure === undefined && <p class="loading">Waiting for traces that match.</p>
      )}
    </>
  );
}

/** A trace that received more spans keeps its position. */
function merged(old: Arrived, traces: FoundTrace[], first: boolean, paused: boolean): Arrived {
  const latest = new Map(traces.map((trace) => [trace.traceID, trace]));
  const known = new Set([...old.shown, ...old.waiting].map(({ traceID }) => traceID));
  const fresh = traces.filter(({ traceID }) => !known.has(traceID));
  const renewed = (trace: FoundTrace) => latest.get(trace.traceID) ?? trace;
  const failed = fresh.filter(hasFailed).length;
  const [shown, waiting] = [old.shown.map(renewed), old.waiting.map(renewed)];
  const tooMany = traces.length >= AT_ONCE;
  // In such a rush, a trace would be pushed out of the list before its root arrives.
  const whole = fresh.filter(({ rootServiceName }) => rootServiceName !== NO_ROOT);
  const added = tooMany && whole.length > 0 ? whole : fresh;
  return {
    shown: paused ? shown : [...added, ...shown].slice(0, KEPT),
    waiting: paused ? [...added, ...waiting] : waiting,
    beats: first ? old.beats : [...old.beats, { arrived: fresh.length, failed }].slice(-BEATS),
    tooMany,
  };
}
