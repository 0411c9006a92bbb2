import { countOf } from '../../api/metrics';
import type { FoundTrace } from '../../api/search';
import { measurable } from '../../api/server';
import { amount, count } from '../../parts/format';
import { FAILED, narrowed, ONE_PER_TRACE, ROOT, TOP } from '../../query/conditions';
import { hasPipe, inTracesOf, selecting } from '../../query/spanFilters';
import { measures } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, type View } from '../../state/url';
import { countedBy } from './Overview';
import { hasErrors, hasFailed } from './Results';

/** From this number of matches on, the server may count a sample. */
const SAMPLED = 200_000;

function figure(number: number): string {
  return number < SAMPLED ? number.toLocaleString('en') : `about ${amount(number, 'count')}`;
}

/** How many traces are listed and how many there are, with a link to those that failed. The link finds as many as it says. */
export function Summary({
  traces,
  more,
  range,
  view,
}: {
  traces: FoundTrace[];
  more: boolean;
  range: Range;
  view: View;
}) {
  const query = view.q ?? '';
  const { noun, all, failed: failing } = countedBy(query);
  const ofSpans = noun === 'span';
  const onlyFailed = narrowed(query, FAILED) === query;
  const listedFailed = traces.filter(hasFailed).length;
  const { value, running } = useAnswer(
    async (signal) => {
      const covered = await measurable(range);
      const ask = (spans: string, wanted: boolean) =>
        wanted && !measures(query) ? countOf(spans, covered.range, signal, 'with (sample=true)') : 0;
      const [traces, spans, failed, failedRoots, withErrors] = await Promise.all([
        ask(ofSpans ? inTracesOf(all, ONE_PER_TRACE) : all, more && !hasPipe(all)),
        ask(all, more && ofSpans),
        ask(failing, (more || ofSpans || listedFailed > 0) && !onlyFailed),
        ask(narrowed(selecting(query), FAILED, ROOT), more && !ofSpans && !onlyFailed),
        ask(inTracesOf(narrowed(selecting(query), FAILED), ONE_PER_TRACE), more && !ofSpans && !onlyFailed),
      ]);
      return { traces, spans, failed, failedRoots, withErrors, only: covered.only };
    },
    [all, more, !more && listedFailed > 0, range, view.tenant],
  );
  const counted = running ? undefined : value;
  const spans = more
    ? (counted?.spans ?? 0)
    : traces.flatMap(({ spanSets }) => spanSets ?? []).reduce((sum, { matched = 0 }) => sum + matched, 0);
  const failed = more || ofSpans ? (counted?.failed ?? 0) : listedFailed;
  const hasRoots =
    traces.filter(hasFailed).every(({ request }) => !request?.name) &&
    (!more || counted?.failedRoots === counted?.failed);
  const failedLink = (): View => {
    if (ofSpans || onlyFailed) {
      return { ...view, q: narrowed(query, FAILED) };
    }
    // No query selects a request that failed without the status error, such as a click.
    return counted && counted.failed < failed
      ? { ...view, p: 'errors' }
      : { ...view, q: narrowed(query, FAILED, hasRoots ? ROOT : TOP) };
  };
  const withErrors = more || ofSpans ? (counted?.withErrors ?? 0) : traces.filter(hasErrors).length;
  return (
    <p role="status">
      <b>{count(traces.length, 'trace')}</b>
      {more &&
        `, the ${view.order === 'longest' ? 'longest' : 'newest'}${counted && counted.traces >= traces.length ? ` of ${figure(counted.traces)}` : ''}`}
      {ofSpans && spans > 0 && ` · ${figure(spans)} ${spans === 1 ? 'span matches' : 'spans match'}`}
      {failed > 0 && (
        <>
          {' · '}
          <a class="wrongs" href={linkTo(failedLink())}>
            {`${figure(failed)} failed`}
          </a>
        </>
      )}
      {withErrors > failed && (
        <>
          {' · '}
          <a
            href={linkTo({ ...view, q: narrowed(query, FAILED) })}
            title="Including those that handled them"
          >{`${figure(withErrors)} ${withErrors === 1 ? 'has' : 'have'} errors`}</a>
        </>
      )}
      {counted?.only && (more || (ofSpans && failed > 0)) && ` (counted in the last ${counted.only})`}
    </p>
  );
}
