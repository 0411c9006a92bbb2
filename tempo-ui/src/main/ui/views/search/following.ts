import { useMemo, useRef } from 'preact/hooks';

import { askJson } from '../../api/client';
import type { FoundTrace, SearchAnswer } from '../../api/search';
import { stagesOf } from '../../query/stages';
import { usePoll } from '../../state/answer';
import { isLoading } from '../../state/clock';
import { isArriving, startMillis } from './Results';
import type { Refresh, SearchState } from './useSearch';

const EVERY_MILLIS = 2000;
/** For a list with so much traffic that each update replaces all its rows. */
const BUSY_EVERY_MILLIS = 5000;
const SOON_MILLIS = 300;
/** The server may miss traces for an older cursor. */
export const CURSOR_LASTS_MILLIS = 10_000;
/** The first look for new traces covers so many seconds before and after now. */
const RECENT_SECONDS = 60;
const PROBED = 20;
/** In a window without the focus, as beside a terminal, a pointer that has rested for longer points at nothing. */
const AIMING_MILLIS = 1500;

let movedAt = -Infinity;
addEventListener('pointermove', () => (movedAt = performance.now()), { passive: true });

/** Whether moving the rows would disturb the user. */
function isInUse(isBusy: boolean): boolean {
  return (
    document.querySelector('main')!.scrollTop > 0 ||
    ((document.hasFocus() || performance.now() - movedAt < AIMING_MILLIS) &&
      document.querySelector('.found:hover, .durations:hover') !== null) ||
    document.querySelector('.durations .selected, dialog[open]') !== null ||
    (isBusy && document.querySelector('.found :is(:focus-visible, :checked)') !== null) ||
    Boolean(getSelection()?.anchorNode?.parentElement?.closest('.found') && getSelection()?.type === 'Range')
  );
}

function sizeOf({ traceID, serviceStats = {} }: FoundTrace): string {
  return `${traceID} ${Object.values(serviceStats).reduce((sum, { spanCount = 0 }) => sum + spanCount, 0)}`;
}

/**
 * Keeps a list up to date: it asks the server whether matching spans have arrived, and then calls `refresh`.
 *
 * @returns whether an update waits because the user is reading the list
 */
export function useFollowing(state: SearchState, follows: boolean, refresh: Refresh): boolean {
  const latest = useRef({ state, refresh });
  latest.current = { state, refresh };
  const follower = useMemo(() => followerOf(() => latest.current), [follows]);
  return usePoll(follower.round, [follower], () => follows && follower.pause()) ?? false;
}

/** A round returns whether its update is held back. `pause` gives the milliseconds until the next one. */
function followerOf(latest: () => { state: SearchState; refresh: Refresh }) {
  let cursor: string | undefined;
  // The starts of traces from a clock that is ahead. The range reaches them only later.
  let ahead: number[] = [];
  let probedAt = Math.min(Date.now(), latest().state.answer.traces?.[0]?.askedAt ?? Infinity);
  // Whether the last look came too late for its cursor, and found little traffic.
  let isCatchingUp = false;
  const isCursorExpired = () => Date.now() - probedAt > CURSOR_LASTS_MILLIS;
  const isBusy = () => latest().state.settled !== undefined;

  /** The start of the oldest trace that may have changed: 0 if any may have, and undefined if none has. */
  const changedSince = async ({ answer: { traces = [] }, query = '' }: SearchState, signal: AbortSignal) => {
    const now = Date.now();
    const isLate = isCursorExpired();
    const second = Math.floor(now / 1000);
    const since =
      cursor && !isLate ? { cursor } : { cursor: 0, start: second - RECENT_SECONDS, end: second + RECENT_SECONDS };
    const found = await askJson<SearchAnswer & { cursor: string }>(
      'api/search',
      { q: stagesOf(query).spans || '{ }', limit: PROBED, ...since },
      signal,
    );
    [cursor, probedAt] = [found.cursor, now];
    isCatchingUp = isLate && (found.traces?.length ?? 0) < PROBED;
    const listed = new Set(traces.map(sizeOf));
    const isReached = ahead.some((start) => start <= now);
    ahead = [...ahead, ...(found.traces ?? []).map(startMillis)]
      .filter((start) => start > now)
      .sort((a, b) => a - b)
      .slice(0, PROBED);
    const arrived = (found.traces ?? []).filter((trace) => !listed.has(sizeOf(trace)));
    if (isLate || isReached || (arrived.length > 0 && found.traces!.length >= PROBED)) {
      return 0;
    }
    const changed = [...arrived, ...traces.filter(isArriving)];
    return changed.length > 0 ? Math.min(...changed.map(startMillis)) : undefined;
  };

  let since: number | undefined;
  // Before there is a cursor, spans with older times can arrive unnoticed, so the first update reads everything.
  let isFirst = true;
  let isWaiting = false;
  let took = [0, 0];
  return {
    async round(signal: AbortSignal): Promise<boolean> {
      const began = performance.now();
      isWaiting = false;
      try {
        if (since === undefined && !isLoading()) {
          isCatchingUp = false;
          since = isBusy() ? 0 : await changedSince(latest().state, signal);
        }
        const isHeld = since !== undefined && isInUse(isBusy());
        isWaiting = isHeld || isLoading();
        // The pointer may reach the list while the search runs.
        const isWanted = () => !isInUse(isBusy());
        if (since !== undefined && !isWaiting && (await latest().refresh(signal, isWanted, isFirst ? 0 : since))) {
          [since, isFirst] = [undefined, false];
        }
        return isHeld;
      } finally {
        took = isWaiting ? took : [took[1]!, performance.now() - began];
      }
    },
    pause(): number {
      // A rest after catching up could outlast the new cursor too, and every round would read the whole list.
      if (isWaiting || (isCatchingUp && !isCursorExpired())) {
        return SOON_MILLIS;
      }
      // A slow query keeps the server busy for no more than a tenth of the time. A single slow response is ignored.
      return Math.max(isBusy() ? BUSY_EVERY_MILLIS : EVERY_MILLIS, 10 * Math.min(...took));
    },
  };
}
