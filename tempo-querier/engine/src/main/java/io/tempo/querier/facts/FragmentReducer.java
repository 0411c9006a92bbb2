package io.tempo.querier.facts;

import io.tempo.querier.facts.join.FragmentJoin;

import java.util.ArrayList;
import java.util.List;

/** Collects the fragments that the sources of a job return, and joins them at the end. */
abstract class FragmentReducer<R> implements JoinQuery.Reducer<R> {

    private final List<FragmentJoin.SourceRows> sources = new ArrayList<>();

    @Override
    public long add(int source, long salt, FactResult rows) {
        sources.add(new FragmentJoin.SourceRows(source, salt, rows.fragments()));
        // The join takes about as much as the rows.
        return 2 * rows.fragments().memoryBytes();
    }

    @Override
    public final R finish() {
        return finish(new FragmentJoin(sources));
    }

    /** Returns the result. The key of each source in the join is its position in the job. */
    abstract R finish(FragmentJoin join);
}
