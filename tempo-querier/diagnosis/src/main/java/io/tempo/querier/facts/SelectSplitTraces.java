package io.tempo.querier.facts;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.split.SourceId;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.util.ArrayList;
import java.util.List;

/**
 * A {@link JoinQuery} that joins the split traces, and returns the fragments of the few that the
 * query-frontend needs, such as those of a sample.
 *
 * @param skipped the keys of the traces that the query-frontend has already
 * @param limit the most traces to return
 */
public record SelectSplitTraces(
        ReadFragments ofSources,
        SelectedTraces selectedTraces,
        HashIndex skipped,
        Wanted wanted,
        int limit)
        implements JoinQuery<SelectSplitTraces.Result> {

    /** Tells which of the traces that pass the filter are wanted. */
    public sealed interface Wanted {
        boolean test(long key, JoinedTrace trace, ReadWindow window);
    }

    /** The traces in the time range whose outcome is only a guess. */
    public record Unsure() implements Wanted {
        @Override
        public boolean test(long key, JoinedTrace trace, ReadWindow window) {
            return !trace.isSure() && trace.isIn(window);
        }
    }

    /** The traces with some keys. */
    public record WithKeys(HashIndex keys) implements Wanted {
        @Override
        public boolean test(long key, JoinedTrace trace, ReadWindow window) {
            return keys.find(key) >= 0;
        }
    }

    /**
     * The traces in the time range that have one of some errors, and none of some others. Errors
     * are given by their {@linkplain ListMatchingTraces#hashOf hashes}.
     */
    public record WithErrors(HashIndex errors, HashIndex excluded) implements Wanted {
        @Override
        public boolean test(long key, JoinedTrace trace, ReadWindow window) {
            return ListMatchingTraces.hasAny(trace.errors(), errors)
                    && !ListMatchingTraces.hasAny(trace.errors(), excluded)
                    && trace.isIn(window);
        }
    }

    /**
     * The traces of a stratified sample.
     *
     * @param haveRandomIds see {@link OrphanSpans#haveRandomIds}
     */
    public record Sampled(SamplingRates rates, CountSpec spec, boolean haveRandomIds)
            implements Wanted {
        @Override
        public boolean test(long key, JoinedTrace trace, ReadWindow window) {
            TraceFacts facts = trace.facts();
            return spec.covers(facts.countedSecond(trace.row()))
                    && !facts.isOnlyLogged(trace.row())
                    && rates.draws(
                            trace,
                            SampleCallTrees.samplingHashOf(
                                    facts.hash(trace.row()), haveRandomIds, window));
        }
    }

    /**
     * The fragments of the wanted traces in one source.
     *
     * @param source its position in the job
     */
    public record Fragments(int source, TraceFacts facts) {}

    /**
     * The fragments of the wanted traces.
     *
     * @param isCut whether more traces than the limit were wanted
     */
    public record Result(List<Fragments> bySource, boolean isCut) implements JoinResult {
        @Override
        public long memoryBytes() {
            return bySource.stream().mapToLong(one -> one.facts.memoryBytes()).sum();
        }
    }

    @Override
    public Reducer<Result> begin() {
        return new FragmentReducer<>() {
            @Override
            Result finish(FragmentJoin join) {
                HashIndex keys = new HashIndex(0);
                for (int trace = 0; trace < join.size(); trace++) {
                    long key = join.key(trace);
                    if (selectedTraces.selects(key)
                            && skipped.find(key) < 0
                            && wanted.test(
                                    key,
                                    JoinedTrace.of(join.fragments(trace)),
                                    selectedTraces.window())) {
                        if (keys.size() == limit) {
                            return new Result(fragmentsOf(keys, join), true);
                        }
                        keys.add(key);
                    }
                }
                return new Result(fragmentsOf(keys, join), false);
            }
        };
    }

    private static List<Fragments> fragmentsOf(HashIndex keys, FragmentJoin join) {
        List<Fragments> bySource = new ArrayList<>();
        for (FragmentJoin.SourceRows source : join.sources()) {
            TraceFacts.Builder copies = new TraceFacts.Builder();
            for (int row = 0; row < source.facts().size(); row++) {
                if (keys.find(source.facts().hash(row) + source.salt()) >= 0) {
                    copies.copy(source.facts(), row);
                }
            }
            TraceFacts facts = copies.build();
            if (facts.size() > 0) {
                bySource.add(new Fragments(((SourceId.InJob) source.source()).position(), facts));
            }
        }
        return bySource;
    }
}
