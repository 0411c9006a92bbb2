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
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { linkTo, type View } from '../../state/url';
import { CANCELLED } from '../../state/work';
import type { Density, Total } from './density';
import { countedBy } from './Overview';

const TRACE_HAS_ERRORS: Condition = { ...TRACE_FAILED, operator: '!=', value: '"ok"' };

interface Props {
  traces: FoundTrace[];
  more: boolean;
  density: Answer<Density | undefined>;
  range: Range;
  view: View;
}

async function totalsOf(spans: string, outcome: string, range: Range, signal: AbortSignal): Promise<Total[]> {
  const series = await valuesOf(`${spans} | count_over_time() by (${outcome})`, range, signal);
  return series.map((one) => ({ outcome: labelOf(one, outcome), spans: Number(one.value ?? 0) }));
}

/** How many traces are listed and how many there are, with a link to those that failed. The link finds as many as it says. */
export function Summary({ traces, more, density, range, view }: Props) {
  const query = view.q ?? '';
  const { noun, all, outcome } = countedBy(query);
  const ofSpans = noun === 'span';
  const onlyFailed = ofSpans && filterOf(query)?.some(isFailure);
  const needsCount = !measures(query) && (more || (ofSpans && !onlyFailed));
  const waitsForChart = more && density.running && !density.isInterim;
  const ofChart = more && !waitsForChart ? density.value?.totals : undefined;
  const { value, running, failure } = useAnswer(
    async (signal) => {
      if (!needsCount || waitsForChart || density.failure === CANCELLED) {
        return undefined;
      }
      const covered = await measurable(range);
      const [outcomes, matchingTraces] = await Promise.all([
        ofChart ?? totalsOf(all, outcome, covered.range, signal),
        more && ofSpans && !hasPipe(all) ? countOf(inTracesOf(all, ONE_PER_TRACE), covered.range, signal) : 0,
      ]);
      return { outcomes, matchingTraces, only: covered.only };
    },
    [all, more, needsCount, waitsForChart, range, view.tenant],
  );
  const counted = running ? undefined : value;
  const outcomes =
    more || ofSpans ? (counted?.outcomes ?? []) : traces.map((trace) => ({ outcome: trace.outcome ?? 'ok', spans: 1 }));
  const total = (wanted?: string) =>
    outcomes.filter((one) => !wanted || one.outcome === wanted).reduce((sum, one) => sum + one.spans, 0);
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
