import { countOf, labelOf, valuesOf } from '../../api/metrics';
import type { FoundTrace } from '../../api/search';
import { measurable } from '../../api/server';
import { count } from '../../parts/format';
import { Problem } from '../../parts/Parts';
import {
  FAILED,
  filterOf,
  isFailure,
  narrowed,
  ONE_PER_TRACE,
  TRACE_FAILED,
  type Condition,
} from '../../query/conditions';
import { hasPipe, inTracesOf } from '../../query/spanFilters';
import { measures } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, type View } from '../../state/url';
import { countedBy } from './Overview';

const TRACE_HAS_ERRORS: Condition = { ...TRACE_FAILED, operator: '!=', value: '"ok"' };

interface Props {
  traces: FoundTrace[];
  more: boolean;
  range: Range;
  view: View;
}

/** How many traces are listed and how many there are, with a link to those that failed. The link finds as many as it says. */
export function Summary({ traces, more, range, view }: Props) {
  const query = view.q ?? '';
  const { noun, all, outcome } = countedBy(query);
  const ofSpans = noun === 'span';
  const onlyFailed = ofSpans && filterOf(query)?.some(isFailure);
  const needsCount = !measures(query) && (more || (ofSpans && !onlyFailed));
  const { value, running, failure } = useAnswer(
    async (signal) => {
      if (!needsCount) {
        return undefined;
      }
      const covered = await measurable(range);
      const [series, matchingTraces] = await Promise.all([
        valuesOf(`${all} | count_over_time() by (${outcome})`, covered.range, signal),
        more && ofSpans && !hasPipe(all) ? countOf(inTracesOf(all, ONE_PER_TRACE), covered.range, signal) : 0,
      ]);
      const outcomes = series.map((one) => ({ word: labelOf(one, outcome), number: Number(one.value ?? 0) }));
      return { outcomes, matchingTraces, only: covered.only };
    },
    [all, more, needsCount, range, view.tenant],
  );
  const counted = running ? undefined : value;
  const outcomes =
    more || ofSpans ? (counted?.outcomes ?? []) : traces.map((trace) => ({ word: trace.outcome ?? 'ok', number: 1 }));
  const total = (wanted?: string) =>
    outcomes.filter(({ word }) => !wanted || word === wanted).reduce((sum, { number }) => sum + number, 0);
  const allTraces = ofSpans ? (counted?.matchingTraces ?? 0) : total();
  const spans = more
    ? total()
    : traces.flatMap(({ spanSets }) => spanSets ?? []).reduce((sum, { matched = 0 }) => sum + matched, 0);
  const [failed, withErrors] = [total('failed'), total() - total('ok')];
  const link = (condition: Condition) =>
    linkTo({ ...view, q: narrowed(query, { ...condition, field: needsCount ? outcome : TRACE_FAILED.field }) });
  return (
    <>
      <p role="status">
        <b>{count(traces.length, 'trace')}</b>
        {more &&
          `, the ${view.order === 'longest' ? 'longest' : 'newest'}${allTraces >= traces.length ? ` of ${allTraces.toLocaleString('en')}` : ''}`}
        {ofSpans && spans > 0 && ` · ${count(spans, 'span matches', 'spans match')}`}
        {failed > 0 && !onlyFailed && (
          <>
            {' · '}
            <a class="wrongs" href={link(FAILED)}>{`${failed.toLocaleString('en')} failed`}</a>
          </>
        )}
        {!ofSpans && withErrors > failed && (
          <>
            {' · '}
            <a
              href={link(TRACE_HAS_ERRORS)}
              title="The failed ones, and those that were refused or handled their errors"
            >
              {count(withErrors, 'has errors', 'have errors')}
            </a>
          </>
        )}
        {counted?.only && (more || failed > 0) && ` (counted in the last ${counted.only})`}
      </p>
      {failure !== undefined && <Problem failure={failure} part="Not counted" />}
    </>
  );
}
