package io.tempo.app.process;

import io.tempo.core.config.Target;

/** The consumers of heap memory, each with the share that it may take in each target. */
enum MemoryShare {
    /** Bodies of requests that are being read or stored. */
    REQUEST_BODIES,
    /** Spans in the live-store that are not in a block yet. */
    LIVE_COLUMNS,
    /** Query results, until they are sent. */
    ANSWERS,
    /** Series of the metrics-generator. */
    SERIES,
    /** Spans that are queued for the metrics-generator. */
    GENERATOR_INPUT,
    /** The jobs of a backend-worker: merges, indexes, and the searches of redactions. */
    BACKEND,
    /** Footers of blocks. */
    READER_CACHE,
    /** Bloom filters of blocks. */
    BLOOM_CACHE,
    /** Decoded parts of blocks: page indexes, dictionaries, which spans belong to which trace. */
    COLUMN_CACHE,
    /** Headers and pages of index files. */
    INDEX_CACHE,
    /** Results of scans. */
    RESULT_CACHE;

    /** The limit of this use as a fraction of the heap; 0 if the target does not have it. */
    double of(Target target, boolean multitenant) {
        return switch (target) {
            case ALL ->
                    switch (this) {
                        case REQUEST_BODIES, ANSWERS -> 1.0 / 8;
                        case LIVE_COLUMNS -> 3.0 / 8;
                        // Thousands of tenants need room for series more than for a cache.
                        case SERIES -> multitenant ? 1.0 / 5 : 1.0 / 12;
                        case COLUMN_CACHE -> multitenant ? 1.0 / 12 : 1.0 / 8;
                        case BACKEND -> 1.0 / 3;
                        case INDEX_CACHE -> 1.0 / 16;
                        case GENERATOR_INPUT, READER_CACHE, BLOOM_CACHE, RESULT_CACHE -> 1.0 / 32;
                    };
            case DISTRIBUTOR -> this == REQUEST_BODIES ? 1.0 / 4 : 0;
            case LIVE_STORE ->
                    switch (this) {
                        case LIVE_COLUMNS -> 1.0 / 2;
                        case ANSWERS, COLUMN_CACHE -> 1.0 / 8;
                        case READER_CACHE, BLOOM_CACHE -> 1.0 / 64;
                        default -> 0;
                    };
            case QUERY_FRONTEND ->
                    switch (this) {
                        case ANSWERS -> 1.0 / 2;
                        case INDEX_CACHE, RESULT_CACHE -> 1.0 / 8;
                        case READER_CACHE, BLOOM_CACHE -> 1.0 / 32;
                        default -> 0;
                    };
            case QUERIER ->
                    switch (this) {
                        case COLUMN_CACHE -> 1.0 / 4;
                        case ANSWERS, INDEX_CACHE -> 1.0 / 8;
                        case READER_CACHE, BLOOM_CACHE -> 1.0 / 16;
                        default -> 0;
                    };
            case METRICS_GENERATOR -> this == SERIES ? 1.0 / 2 : 0;
            case BLOCK_BUILDER, BACKEND_SCHEDULER, BACKEND_WORKER ->
                    switch (this) {
                        case READER_CACHE, BLOOM_CACHE, INDEX_CACHE -> 1.0 / 32;
                        case BACKEND -> target == Target.BACKEND_WORKER ? 1.0 / 2 : 0;
                        default -> 0;
                    };
        };
    }
}
