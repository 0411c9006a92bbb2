package io.tempo.core.split;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Reads the parts that one {@link Place} has of some traces. */
public interface PartSource {

    /** The times of the place's spans, in unix nanoseconds. */
    Bounds times();

    /**
     * Its parts of some traces, as tables whose traces ascend by id.
     *
     * @return empty if they are too large to be read at once
     */
    Optional<List<TraceTable>> parts(TraceIds ids, ReadGate gate) throws IOException;

    /**
     * The first half of {@link #parts}, which waits for object storage. Many places do that at a
     * time, on threads that ingest uses too, so they leave what takes computing to the second half.
     */
    default Fetched fetch(TraceIds ids, ReadGate gate) throws IOException {
        Optional<List<TraceTable>> parts = parts(ids, gate);
        return () -> parts;
    }

    /** The second half of {@link #parts}. */
    @FunctionalInterface
    interface Fetched {
        Optional<List<TraceTable>> decode() throws IOException;
    }
}
