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
}
