import { seriesOf, unitOf } from '../../api/metrics';
import { measurable } from '../../api/server';
import { Chart } from '../../parts/Chart';
import { OnlyTheLast, Problem } from '../../parts/Parts';
import { calculates, stagesOf } from '../../query/stages';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';

/** A chart of the result of a metrics query. */
export function QueryChart({ query, range, after }: { query: string; range: Range; after: Answer<unknown> }) {
  const { value, failure } = useAnswer(
    async (signal) => {
      const covered = await measurable(range);
      return { ...(await seriesOf(query, covered.range, signal)), ...covered, query };
    },
    [range],
    { key: ['chart', query], after },
  );
  if (failure !== undefined) {
    return <Problem failure={failure} />;
  }
  return (
    <section class="measured">
      {value && (
        <Chart
          title={calculates(value.query) ? value.query : stagesOf(value.query).measure.replace(/^\|\s*/, '')}
          series={value.series ?? []}
          range={value.range}
          unit={unitOf(value.query)}
          height={230}
        />
      )}
      <OnlyTheLast length={value?.only} />
    </section>
  );
}
