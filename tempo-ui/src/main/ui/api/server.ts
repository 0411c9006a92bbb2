import { duration } from '../parts/format';
import { useAnswer, type Answer } from '../state/answer';
import { shared } from '../state/cache';
import { useTicks } from '../state/clock';
import { rangeOf, type Range } from '../state/range';
import type { SavedQuery } from '../state/saved';
import type { View } from '../state/url';
import { ask } from './client';
import { settled } from './settled';

/** The UI settings from the server's configuration. */
export interface ServerSettings {
  /** Span fields in braces, such as `{trace:id}`, are substituted into the URL. */
  links: { title: string; url: string }[];
  /** The queries that all users share. */
  queries: SavedQuery[];
  /** Whether metrics queries count spans with their weights from sampling, unless a hint says otherwise. */
  extrapolates?: boolean;
  /** The longest ranges that queries may cover; 0 for no limit. */
  limits: { searchSeconds: number; metricsSeconds: number };
  /** Absent if the server is one process. */
  mode?: 'replicas' | 'microservices';
  /** Of the configured receiver. */
  otlpHttpPort?: number;
  /** Whether that receiver listens on localhost only. */
  otlpHttpIsLocal?: boolean;
  /** Whether senders need a token. */
  needsToken?: boolean;
  /** Whether this is a developer's own server, whose traces the page offers to delete. */
  clear?: boolean;
  /** The file systems of the server's local folders. */
  disks?: { use: string; totalBytes: number; usableBytes: number }[];
}

const NONE: ServerSettings = { links: [], queries: [], limits: { searchSeconds: 0, metricsSeconds: 0 } };

/** The settings for the current tenant, requested once. The requests of the page itself report a failure. */
export function serverSettings(): Promise<ServerSettings> {
  const load = async () => ({ ...NONE, ...((await (await ask('settings')).json()) as Partial<ServerSettings>) });
  return shared(['settings'], Infinity, load).catch(() => NONE);
}

/** The links to other tools; none until the server has answered. */
export function useLinks(): ServerSettings['links'] {
  return (useAnswer(serverSettings, [], { inBackground: true }).value ?? NONE).links;
}

/** The shared queries; none until the server has answered. */
export function useSharedQueries(): SavedQuery[] {
  return (useAnswer(serverSettings, [], { inBackground: true }).value ?? NONE).queries;
}

/** The part of a time range that metrics queries can cover. */
export interface Measurable {
  range: Range;
  /** The length of the range if it was cut to its newest part, such as `24 h`. */
  only?: string;
}

/** Metrics queries may have a shorter maximum range than searches; the range is then cut to its newest part. */
export async function measurable(range: Range): Promise<Measurable> {
  const { metricsSeconds: most } = (await serverSettings()).limits;
  const whole = most === 0 || range.end - range.start <= most;
  return whole ? { range } : { range: { start: range.end - most, end: range.end }, only: duration(most * 1e9) };
}

/** The part of a view's range that metrics queries can cover. `again` counts the user's refreshes. */
export function useMeasurable(view: View, again: number): Answer<Measurable> {
  const causes = [view.since, view.start, view.end, again, useTicks()];
  const ask = async () => {
    const [range] = await Promise.all([settled(rangeOf(view)), serverSettings()]);
    return measurable(range);
  };
  return useAnswer(ask, causes, { key: ['range', view.service] });
}
