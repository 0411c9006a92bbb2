package io.tempo.cost;

import java.util.Locale;

/** What work is done for. */
enum Stage {
    INGEST,
    BLOCK_WRITING,
    INDEXING,
    COMPACTION,
    DAY_FILES,
    QUERY,
    /** Polls, leases and other work that does not depend on the number of spans. */
    UPKEEP;

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
