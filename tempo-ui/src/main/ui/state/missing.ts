import { createContext } from 'preact';
import { useContext, useEffect } from 'preact/hooks';

import { Store, useStore } from './store';

/** Why results lack data. */
export interface Gap {
  cause: string;
  /** Whether only recent spans are affected. */
  isRecent: boolean;
  /** From when on spans are missing, in Unix milliseconds, if the server has said so. */
  since?: number;
  /** The server's words. */
  warning: string;
}

/** The server's warnings about unreadable data. The first match counts; any other warning stays a note. */
const CAUSES: [pattern: RegExp, cause: string, isRecent: boolean][] = [
  [/gets no response from Kafka|the Kafka partitions are not known/, 'Kafka does not respond', true],
  [/of the span log: its live-store|log have not been replayed/, 'A live-store is behind', true],
  [
    /of the span log(: | has no )live-store|^live-store \S+(:| at | was not reached)/,
    'A live-store is unavailable',
    true,
  ],
  [/recent data of /, 'A replica is unavailable', true],
  [
    /cannot \w+ \w+:\/\/|blocks of (tenant |other instances)|the list of instances/,
    'The storage cannot be read',
    false,
  ],
  [
    /^(?!.*count twice).*(\bblock |\/(?=.{36}\/))[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/,
    'A block cannot be read',
    false,
  ],
];

/** The gap that a warning describes, if it does. `now` is when it arrived. */
export function gapOf(warning: string, now = Date.now()): Gap | undefined {
  const known = CAUSES.find(([pattern]) => pattern.test(warning));
  const lag = /is (\d+) (m?s) behind/.exec(warning);
  const since = lag ? now - Number(lag[1]) * (lag[2] === 's' ? 1000 : 1) : undefined;
  return known && { cause: known[1], isRecent: known[2], since, warning };
}

/** One gap for each cause: that which began first. */
export function distinct(gaps: Gap[]): Gap[] {
  const oldestFirst = [...gaps].sort((a, b) => (a.since ?? 0) - (b.since ?? 0));
  return CAUSES.flatMap(([, cause]) => oldestFirst.find((gap) => gap.cause === cause) ?? []);
}

/** False in a saved file, where warnings stay in their place. */
export const HasBanner = createContext(true);

const shown = new Store<Gap[]>([]);

/** Hands the warnings about missing data to the page's banner while the component is mounted, and returns the others. */
export function useBanner(warnings: string[]): string[] {
  const hasBanner = useContext(HasBanner);
  useEffect(() => {
    const own = warnings.flatMap((warning) => gapOf(warning) ?? []);
    shown.set([...shown.value, ...own]);
    return () => shown.set(shown.value.filter((gap) => !own.includes(gap)));
  }, [warnings.join('\n')]);
  return warnings.filter((warning) => !hasBanner || !gapOf(warning));
}

/** As {@link useBanner}, for a message in which the server has joined its warnings. */
export function useBannerForMessage(message = ''): string {
  return useBanner(message.split('; ')).join('; ');
}

export function useGaps(): Gap[] {
  return distinct(useStore(shown));
}
