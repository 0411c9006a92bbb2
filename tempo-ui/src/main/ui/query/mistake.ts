import { useEffect, useState } from 'preact/hooks';

import { ApiError, askJson, type Place } from '../api/client';
import { interpret } from '../api/text';
import { useAnswer } from '../state/answer';
import type { Range } from '../state/range';
import { measures } from './stages';
import { isPlain } from './typed';

/** A range of the text, and the server's error message for it. */
export interface Mistake {
  from: number;
  to: number;
  message: string;
}

const PAUSE_MILLIS = 700;

/**
 * The error in a query: reported at once if the server has refused to run it, else when typing pauses. An unfinished
 * query is not an error until it is run. While a refused query is being checked on the server, the result is "unknown".
 */
export function useMistake(text: string, refused: boolean): Mistake | undefined | 'unknown' {
  const [checked, setChecked] = useState<{ text: string; mistake?: Mistake }>({ text: '' });
  useEffect(() => {
    const control = new AbortController();
    const look = () =>
      check(text, control.signal).then(
        () => setChecked({ text }),
        (reason: unknown) => {
          if (!control.signal.aborted) {
            const place = reason instanceof ApiError ? reason.place : undefined;
            setChecked({
              text,
              mistake: place && {
                ...partAt(text, place),
                message: (reason as ApiError).message.replace(/^parse error: /, ''),
              },
            });
          }
        },
      );
    const timer = refused || (text.trim() && !isPlain(text)) ? setTimeout(look, refused ? 0 : PAUSE_MILLIS) : undefined;
    return () => {
      control.abort();
      clearTimeout(timer);
    };
  }, [text, refused]);
  if (checked.text !== text) {
    return refused ? 'unknown' : undefined;
  }
  return refused || checked.mistake?.to !== text.length ? checked.mistake : undefined;
}

/** A valid query that the user probably meant by this one; undefined if there is nothing to correct. */
export function useCorrection(query: string, range: () => Range): string | undefined {
  const { value, running } = useAnswer(
    async (signal) => (query && !isPlain(query) ? (await interpret(query, range(), signal)).correction : undefined),
    [query],
  );
  return running ? undefined : value;
}

/** Validates a query on the server. The range is so old that no data is read. */
function check(query: string, signal: AbortSignal): Promise<unknown> {
  return askJson(measures(query) ? 'api/metrics/query' : 'api/search', { q: query, start: 1, end: 2 }, signal);
}

/**
 * The character range for a line, column and length in code points. At the end of the text, the range starts at the
 * last non-blank character.
 */
export function partAt(text: string, { line, column, length }: Place): { from: number; to: number } {
  const start =
    text
      .split('\n')
      .slice(0, line - 1)
      .join('\n').length + (line > 1 ? 1 : 0);
  const points = [...text.slice(start)];
  const from = start + points.slice(0, column - 1).join('').length;
  const to = from + points.slice(column - 1, column - 1 + length).join('').length;
  return from < to ? { from, to } : { from: Math.max(0, text.trimEnd().length - 1), to: text.length };
}
