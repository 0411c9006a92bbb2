package io.tempo.querier.facts;

import io.tempo.core.counts.CountTable;
import io.tempo.querier.facts.join.FragmentJoin;

/**
 * A {@link JoinQuery} that counts spans and calls, including the calls whose two spans are in
 * different sources.
 */
public record CountCalls(CountSpans ofSources) implements JoinQuery<CountCalls.Result> {

    /** The counts of spans by operation, and of calls. */
    public record Result(CountTable spans, CallCounts calls) implements JoinResult {
        @Override
        public long memoryBytes() {
            return spans.memoryBytes() + calls.memoryBytes();
        }
    }

    @Override
    public Reducer<Result> begin() {
        Result sums =
                new Result(
                        new CountTable(ofSources.spec()),
                        new CallCounts(FactResult.MAX_COUNT_BYTES));
        return new FragmentReducer<>() {
            @Override
            public long add(int source, long salt, FactResult facts) {
                long before = sums.memoryBytes();
                sums.spans.add(facts.countTable());
                sums.calls.add(facts.calls(), 1);
                return super.add(source, salt, facts) + sums.memoryBytes() - before;
            }

            @Override
            Result finish(FragmentJoin join) {
                sums.calls.addSplitCalls(
                        join, ofSources.spec(), _ -> ofSources.selectedTraces().weightOfSplit());
                return sums;
            }
        };
    }
}
