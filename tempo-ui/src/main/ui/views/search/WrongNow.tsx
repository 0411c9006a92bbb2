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

const MOST_LINES = 3;
/** Of a longer range, only the end says something about the present. */
const LONGEST_SECONDS = 3600;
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
}

/** The first lines of *Errors* and *Changes* that still apply at the end of a range; nothing if there are none. */
export function WrongNow({ range: { start, end }, tenant }: { range: Range; tenant: string | undefined }) {
  const range = { start: Math.max(start, end - LONGEST_SECONDS), end };
  const { value: lines = [], failure } = useAnswer<Line[]>(
    async (signal, show) => {
      const { groups } = await errorGroupsOf('', range, signal);
      show(linesOf(groups, [], range));
      return linesOf(groups, (await changesOf(sidesOf({}, range)!, signal)).findings, range);
    },
    [start, end, tenant],
    { inBackground: true },
  );
  return lines.length === 0 && failure === undefined ? null : (
    <aside class="wrong-now" aria-label="What is wrong now">
      {lines.map(({ label, since, text, page }) => (
        <a href={linkTo({ ...page, start: String(range.start), end: String(end) })} title={visible(text)}>
          <b>{label}</b> <small>{since}</small>
          <span>{visible(text)}</span>
        </a>
      ))}
      {failure !== undefined && <Problem failure={failure} part="Not checked for errors and changes" />}
    </aside>
  );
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
    since: `${count(hit(group), 'request')} since ${time(group.firstUnixMs)}`,
    text: `${group.service} ${withPeer(group.operation, group.peer, group.message)}: ${group.message || group.exceptionType}`,
    page: { p: 'errors' },
  });
  const newErrors = current.filter(isNew);
  const changes = findings
    .filter(
      ({ kind, service }) =>
        WORSE[kind] && !(kind === 'errors' && newErrors.some((group) => group.service === service)),
    )
    .map(({ kind, text }): Line => ({
      label: WORSE[kind]!,
      since: `in the last ${duration(1e9 * (now.end - now.start))}`,
      text,
      page: { p: 'changes' },
    }));
  return [...newErrors.map(ofError), ...changes, ...current.filter((group) => !isNew(group)).map(ofError)].slice(
    0,
    MOST_LINES,
  );
}
