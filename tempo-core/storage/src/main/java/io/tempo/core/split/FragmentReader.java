package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reads the parts that one {@link FragmentSource} has of some traces. */
public interface FragmentReader {

    /** The times of the place's spans, in unix nanoseconds. */
    Bounds times();

    /**
     * Its parts of some traces, as tables whose traces ascend by id.
     *
     * @return empty if they are too large to be read at once
     */
    Optional<List<TraceTable>> fragments(TraceIds ids, ReadGate gate) throws IOException;

    /**
     * The first half of {@link #fragments}, which waits for object storage. Many places do that at
     * a time, on threads that ingest uses too, so they leave what takes computing to the second
     * half.
     */
    default Fetched fetch(TraceIds ids, ReadGate gate) throws IOException {
        Optional<List<TraceTable>> fragments = fragments(ids, gate);
        return () -> fragments;
    }

    /** The second half of {@link #fragments}. */
    @FunctionalInterface
    interface Fetched {
        Optional<List<TraceTable>> decode() throws IOException;
    }
}
