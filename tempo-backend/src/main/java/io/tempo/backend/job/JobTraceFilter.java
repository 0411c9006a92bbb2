package io.tempo.backend.job;

import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** Selects the traces that a job drops, counts or searches for. Immutable. */
public sealed interface JobTraceFilter permits RedactionSelector, ExpiredTraces, FoundTraces {

    /** Reads the trace lists of searches. */
    interface Lists {
        /** The ids of the list that the job's blocks may contain. */
        List<TraceId> read(UUID list) throws IOException;
    }

    /**
     * Returns a filter that drops these traces; use one for each thread.
     *
     * @throws IOException if a list cannot be read
     * @throws IllegalArgumentException if a query is invalid
     */
    DropFilter filter(Lists lists) throws IOException;

    /** Whether the filter reads all attributes, as {@code words()} does. */
    default boolean readsAllAttributes() {
        return false;
    }
}
