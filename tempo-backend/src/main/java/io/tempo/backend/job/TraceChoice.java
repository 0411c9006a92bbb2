package io.tempo.backend.job;

import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** Says which traces are left out when blocks are rewritten. Immutable. */
public sealed interface TraceChoice permits TraceSelector, ExpiredTraces, FoundTraces {

    /** Reads what a search has found. */
    interface Lists {
        /** The ids of the list, as far as the job's blocks may have them. */
        List<TraceId> read(UUID list) throws IOException;
    }

    /**
     * A filter that drops them; another one for each thread.
     *
     * @throws IOException if a list cannot be read
     * @throws IllegalArgumentException if a query is not understood
     */
    DropFilter filter(Lists lists) throws IOException;
}
