import { createContext } from 'preact';
import { useContext } from 'preact/hooks';

import { report, useReports } from './work';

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

/** The cause of a gap that has none of {@link CAUSES}. */
export const OTHER_CAUSE = 'The result is partial';

/** The server's warnings about unreadable data. The first match counts. */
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
    /cannot [a-z ]+ \w+:\/\/|blocks of (tenant |other instances)|the list of instances/,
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
  const causes = [...CAUSES.map(([, cause]) => cause), OTHER_CAUSE];
  return causes.flatMap((cause) => oldestFirst.find((gap) => gap.cause === cause) ?? []);
}

/** False in a saved file, where warnings stay in their place. */
export const HasBanner = createContext(true);

/** Hands the unreadable data that the headers or trailers of a response name to the page's banner. */
export function reportGaps(headers: Headers, signal: AbortSignal | null | undefined): void {
  const { partial = [] } = JSON.parse(headers.get('x-tempo-caveats') ?? '{}') as { partial?: string[] };
  for (const warning of partial.filter((one) => !/^and \d+ more$/.test(one))) {
    report(signal, (own) => own.partial.set(warning, Date.now()));
  }
}

function useAllGaps(): Gap[] {
  return useReports((all) => all.flatMap(({ partial }) => [...partial])).map(
    ([warning, arrived]) => gapOf(warning, arrived) ?? { cause: OTHER_CAUSE, isRecent: false, warning },
  );
}

/** The warnings that the page's banner does not show. */
export function useBanner(warnings: string[]): string[] {
  const gaps = useAllGaps();
  const isShown = (warning: string) =>
    gaps.some((gap) => warning.includes(gap.warning) || gap.cause === gapOf(warning)?.cause);
  return useContext(HasBanner) ? warnings.filter((warning) => !isShown(warning)) : warnings;
}

/** As {@link useBanner}, for a message in which the server has joined its warnings. */
export function useBannerForMessage(message = ''): string {
  return useBanner(message.split('; ')).join('; ');
}

export function useGaps(): Gap[] {
  return distinct(useAllGaps());
}
