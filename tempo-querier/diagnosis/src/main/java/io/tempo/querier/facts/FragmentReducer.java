package io.tempo.querier.facts;

import io.tempo.core.split.SourceId;
import io.tempo.querier.facts.join.FragmentJoin;

import java.util.ArrayList;
import java.util.List;

/** Collects the fragments of split traces from all sources of a job, and then joins them. */
abstract class FragmentReducer<R> implements JoinQuery.Reducer<R> {

    private final List<FragmentJoin.SourceRows> sources = new ArrayList<>();

    @Override
    public long add(int source, long salt, FactResult facts) {
        sources.add(
                new FragmentJoin.SourceRows(new SourceId.InJob(source), salt, facts.fragments()));
        // The join takes about as much as the facts.
        return 2 * facts.fragments().memoryBytes();
    }

    @Override
    public final R finish() {
        return finish(new FragmentJoin(sources));
    }

    /** Returns the result. The key of each source in the join is its position in the job. */
    abstract R finish(FragmentJoin join);
}
