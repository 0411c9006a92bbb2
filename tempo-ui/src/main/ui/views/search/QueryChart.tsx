import { seriesOf, unitOf } from '../../api/metrics';
import { measurable } from '../../api/server';
import { Chart } from '../../parts/Chart';
import { OnlyTheLast, Problem } from '../../parts/Parts';
import { calculates, stagesOf } from '../../query/stages';
import { useAnswer, type Answer } from '../../state/answer';
import type { Range } from '../../state/range';
import { change, useView } from '../../state/url';
import { TotalsTable } from './TotalsTable';

interface Props {
  query: string;
  range: Range;
  after: Answer<unknown>;
}

/** The result of a metrics query: a chart, or with `as=table` its totals. */
export function QueryChart(props: Props) {
  const isTable = useView().as === 'table';
  return (
    <section class="measured">
      <div class="tabs" role="tablist" aria-label="Form of the result">
        <button
          type="button"
          role="tab"
          aria-selected={!isTable}
          onClick={() => change({ as: undefined, sort: undefined })}
        >
          Chart
        </button>
        <button type="button" role="tab" aria-selected={isTable} onClick={() => change({ as: 'table' })}>
          Table
        </button>
      </div>
      {isTable ? <TotalsTable {...props} /> : <SeriesChart {...props} />}
    </section>
  );
}

function SeriesChart({ query, range, after }: Props) {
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
    <>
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
    </>
  );
}
