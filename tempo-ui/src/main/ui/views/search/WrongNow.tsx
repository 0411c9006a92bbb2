import { changesOf, type Finding } from '../../api/changes';
import { errorGroupsOf, type ErrorGroup } from '../../api/errors';
import { visible } from '../../api/values';
import { withPeer } from '../../parts/Failure';
import { count, duration, time } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import { sidesOf } from '../../query/sides';
import { useAnswer } from '../../state/answer';
import { latestOf, type Range } from '../../state/range';
import { linkTo, type View } from '../../state/url';
import { periodOf, type Period } from './period';

const MOST_LINES = 3;
/** Of a longer range, only the end says something about the present. */
const LONGEST_SECONDS = 3600;
/** An error that has not occurred for so long may be over, so its line also says when it last did. */
const QUIET_SECONDS = 60;
const TRENDS = { new: 'New error', growing: 'Growing error', '': 'Failing' };
const WORSE: Partial<Record<Finding['kind'], string>> = {
  slower: 'Slower',
  errors: 'More errors',
  more_calls: 'More calls',
  fewer_calls: 'Fewer calls',
};

interface Line {
  label: string;
  since: string;
  text: string;
  page: View;
  finding?: Finding;
}

/** The first lines of *Errors* and *Changes* that still apply at the end of a range; nothing if there are none. */
export function WrongNow({ range: { start, end }, tenant }: { range: Range; tenant: string | undefined }) {
  const range = { start: Math.max(start, end - LONGEST_SECONDS), end };
  const { value, failure } = useAnswer<Line[]>(
    async (signal, show) => {
      const { groups } = await errorGroupsOf('', range, signal);
      show(linesOf(groups, [], range));
      const all = linesOf(groups, (await changesOf(sidesOf({}, range)!, signal)).findings, range);
      show(all);
      return Promise.all(all.map((line) => withPeriod(line, range, signal)));
    },
    [start, end, tenant],
    { inBackground: true },
  );
  const lines = value ?? [];
  return lines.length === 0 && failure === undefined ? null : (
    <aside class="wrong-now" aria-label="What is wrong now">
      {lines.map(({ label, since, text, page }) => (
        <a href={linkTo({ ...page, start: String(range.start), end: String(end) })} title={visible(text)}>
          <b>{label}</b> <small>{since}</small>
          <span>{visible(text)}</span>
        </a>
      ))}
      {failure !== undefined && (
        <Problem failure={failure} part={`Not checked for ${value ? 'changes' : 'errors and changes'}`} />
      )}
    </aside>
  );
}

/** A line of a change keeps the time that was compared if its own cannot be found. */
async function withPeriod(line: Line, range: Range, signal: AbortSignal): Promise<Line> {
  const period = line.finding && (await periodOf(line.finding, range, signal).catch(() => undefined));
  return period ? { ...line, since: timesOf(period, range) } : line;
}

function timesOf({ start, end = Infinity }: Period, range: Range): string {
  // The range has an hour at most, so the time of day is enough.
  const clock = (seconds: number) => time(1000 * seconds).slice(-'00:00:00'.length);
  const first = clock(start);
  if (end >= range.end - QUIET_SECONDS) {
    return `since ${first}`;
  }
  const last = clock(end);
  return first === last ? `at ${first}` : `from ${first} to ${last}`;
}

/** New and growing errors come first, then changes for the worse, then errors that were there all along. */
function linesOf(groups: ErrorGroup[], findings: Finding[], range: Range): Line[] {
  const now = latestOf(range);
  const isNew = (group: ErrorGroup) => group.trend !== '';
  // Refusals and errors of unknown effect are an outage too, if they are new.
  const hit = (group: ErrorGroup) => (isNew(group) ? group.requests - group.handled : group.failed);
  const current = groups.filter((group) => hit(group) > 0 && group.lastUnixMs >= 1000 * now.start);
  const ofError = (group: ErrorGroup): Line => ({
    label: TRENDS[group.trend],
    since: `${count(hit(group), 'request')} ${timesOf({ start: group.firstUnixMs / 1000, end: group.lastUnixMs / 1000 }, range)}`,
    // The end of a long line is cut, so the message comes before the operation.
    text: `${group.service}: ${group.message || group.exceptionType || 'no message'} · ${withPeer(group.operation, group.peer, group.message)}`,
    page: { p: 'errors' },
  });
  const newErrors = current.filter(isNew);
  const changes = findings
    .filter(
      ({ kind, service }) =>
        WORSE[kind] && !(kind === 'errors' && newErrors.some((group) => group.service === service)),
    )
    .map((finding): Line => ({
      label: WORSE[finding.kind]!,
      since: `in the last ${duration(1e9 * (now.end - now.start))}`,
      text: finding.text,
      page: { p: 'changes' },
      finding,
    }));
  return [...newErrors.map(ofError), ...changes, ...current.filter((group) => !isNew(group)).map(ofError)].slice(
    0,
    MOST_LINES,
  );
}
