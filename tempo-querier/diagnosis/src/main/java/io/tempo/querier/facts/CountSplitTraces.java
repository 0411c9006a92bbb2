package io.tempo.querier.facts;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountSpec;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.scan.SelectedTraces;

/**
 * A {@link JoinQuery} that joins the selected split traces, and counts them.
 *
 * @param skipped the keys of the traces that the query-frontend counts itself
 * @param withErrorDetails see {@link CountTraces#withErrorDetails}
 */
public record CountSplitTraces(
        ReadFragments ofSources,
        SelectedTraces selectedTraces,
        HashIndex skipped,
        CountSpec spec,
        boolean withErrorDetails)
        implements JoinQuery<TraceCounts> {

    @Override
    public Reducer<TraceCounts> begin() {
        return new FragmentReducer<>() {
            @Override
            TraceCounts finish(FragmentJoin join) {
                TraceCounts counts = new TraceCounts(spec, FactResult.MAX_COUNT_BYTES);
                TraceCounts.JoinedCounter counter =
                        counts.counter(selectedTraces, withErrorDetails);
                for (int trace = 0; trace < join.size(); trace++) {
                    if (selectedTraces.selects(join.key(trace))
                            && skipped.find(join.key(trace)) < 0) {
                        counter.add(JoinedTrace.of(join.fragments(trace)));
                    }
                }
                return counts;
            }
        };
    }
}
