import type { Incident } from '../api/incidents';
import type { Range } from '../state/range';
import { linkTo, type View } from '../state/url';
import { time, timeRange } from './format';

export const INCIDENT_KINDS: Record<Incident['kind'], string> = {
  errors: 'Errors',
  failing: 'Failing',
  slower: 'Slower',
  more_calls: 'More calls',
  fewer_calls: 'Fewer calls',
};

/** The server counts an incident's requests in steps of so many seconds. */
export const STEP = 10;

export function periodOf({ startUnixMs, endUnixMs, ongoing, becameBaseline, withoutTraffic }: Incident): string {
  if (withoutTraffic) {
    return `began ${time(startUnixMs)}, few or no requests since ${time(endUnixMs)}`;
  }
  const end = becameBaseline ? 'then the new baseline' : 'ended';
  return ongoing ? `ongoing since ${time(startUnixMs)}` : `${timeRange(startUnixMs, endUnixMs)}, ${end}`;
}

/**
 * The time in which the server has counted an incident's requests, including its last second. What fails from its first
 * call on has no errors before. Its span counts where it starts, which may be as early as `earliest`.
 */
export function rangeOfIncident({ kind, startUnixMs, endUnixMs, ongoing }: Incident, earliest: number): Range {
  const start = Math.min(STEP * Math.floor(startUnixMs / 1000 / STEP), kind === 'failing' ? earliest : Infinity);
  const end = ongoing ? Math.ceil(endUnixMs / 1000) : STEP * Math.ceil(endUnixMs / 1000 / STEP) - 1;
  return { start, end: Math.max(start + 1, end) };
}

export function changesLink(incident: Incident, { since, start, end }: View): string {
  return linkTo({ p: 'changes', since, start, end, ...comparing(incident) });
}

/** The page of an incident that was found with a view's query. */
export function incidentLink({ id }: Incident, { q, since, start, end }: View): string {
  return linkTo({ p: 'incidents', incident: id, q, since, start, end });
}

/** The parameters with which *Changes* compares an incident with the time before it. */
export function comparing({ compared }: Incident): View {
  return compared
    ? {
        against: 'before',
        selstart: String(compared.start),
        selend: String(compared.end),
        basestart: String(compared.baselineStart),
        baseend: String(compared.baselineEnd),
      }
    : { against: 'rest' };
}
