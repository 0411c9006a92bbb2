package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reads the fragments that one {@link FragmentSource} has of some traces. */
public interface FragmentReader {

    /** The time range of the source's spans, in unix nanoseconds. */
    Bounds times();

    /**
     * Reads the source's fragments of some traces, as tables whose traces ascend by id.
     *
     * @return empty if the fragments are too large to be read at once
     */
    Optional<List<TraceTable>> fragments(TraceIds ids, ReadThrottle gate) throws IOException;

    /**
     * Performs the I/O of {@link #fragments}. Many sources fetch at the same time, on threads that
     * ingest uses too, so an implementation should leave CPU work to {@link Fetched#decode}.
     */
    default Fetched fetch(TraceIds ids, ReadThrottle gate) throws IOException {
        Optional<List<TraceTable>> fragments = fragments(ids, gate);
        return () -> fragments;
    }

    /** The second half of {@link #fragments}, which turns the fetched data into tables. */
    @FunctionalInterface
    interface Fetched {
        Optional<List<TraceTable>> decode() throws IOException;
    }
}
