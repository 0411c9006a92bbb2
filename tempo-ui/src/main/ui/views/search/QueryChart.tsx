import { useState } from 'preact/hooks';

import { seriesOf, stepOf, unitOf, type Progress } from '../../api/metrics';
import { measurable } from '../../api/server';
import { Chart } from '../../parts/Chart';
import { OnlyTheLast, Problem } from '../../parts/Parts';
import { calculates, stagesOf } from '../../query/stages';
import { useAnswer } from '../../state/answer';
import type { Range } from '../../state/range';
import { Running } from './Running';

/** A chart of the result of a metrics query. */
export function QueryChart({ query, range }: { query: string; range: Range }) {
  const [progress, setProgress] = useState<Progress>();
  const [cancelled, setCancelled] = useState<{ query: string; range: Range }>();
  const isCancelled = cancelled?.query === query && cancelled.range === range;
  const { value, failure, running } = useAnswer(
    async (signal) => {
      setProgress(undefined);
      if (isCancelled) {
        return undefined;
      }
      const covered = await measurable(range);
      const answer = await seriesOf(query, covered.range, signal, stepOf(covered.range), setProgress);
      return { ...answer, ...covered, query };
    },
    [query, range, isCancelled],
  );
  if (failure !== undefined) {
    return <Problem failure={failure} />;
  }
  return (
    <section class="measured">
      {running && progress && (
        <div class="summary">
          <Running verb="measuring" progress={progress} onCancel={() => setCancelled({ query, range })} />
        </div>
      )}
      {isCancelled && <p class="summary">The measurement was cancelled.</p>}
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
