package io.tempo.app.process;

import io.tempo.core.config.Target;

/**
 * The budgets that the heap is divided into. The rest is for encoding blocks, for records on their
 * way to the span log, and for garbage collection.
 *
 * @param requestBodyBytes bodies of requests that are being read or stored
 * @param liveColumnsBytes spans in memory that are not in a block yet
 * @param readerCacheBytes footers of blocks
 * @param bloomCacheBytes bloom filters of blocks
 * @param columnCacheBytes what is decoded of blocks: page indexes, dictionaries, which spans belong
 *     to which trace
 * @param answerBytes answers to queries, in the making
 * @param seriesBytes series that are made of spans
 * @param generatorInputBytes stored spans that series are still to be made of
 * @param tableBytes columns that queries look at, together with the live ones
 */
record MemoryShares(
        long requestBodyBytes,
        long liveColumnsBytes,
        long readerCacheBytes,
        long bloomCacheBytes,
        long columnCacheBytes,
        long answerBytes,
        long seriesBytes,
        long generatorInputBytes,
        long tableBytes) {

    /** Tenants that get meters of their own: up to 70 each, which take about 40 kB. */
    static int labelledTenants(long heap) {
        return Math.clamp(heap >> 20, 100, Integer.MAX_VALUE);
    }

    static MemoryShares of(Target target, boolean multitenant, long heap) {
        return switch (target) {
            case ALL ->
                    new MemoryShares(
                            heap / 8,
                            heap * 3 / 8,
                            heap / 32,
                            heap / 32,
                            // Thousands of tenants need room for series more than for a cache.
                            multitenant ? heap / 12 : heap / 8,
                            heap / 8,
                            multitenant ? heap / 5 : heap / 12,
                            heap / 32,
                            heap * 5 / 8);
            case DISTRIBUTOR -> new MemoryShares(heap / 4, 0, 0, 0, 0, 0, 0, 0, 0);
            case LIVE_STORE ->
                    new MemoryShares(
                            0,
                            heap / 2,
                            heap / 64,
                            heap / 64,
                            heap / 8,
                            heap / 8,
                            0,
                            0,
                            heap * 5 / 8);
            case QUERY_FRONTEND -> new MemoryShares(0, 0, heap / 32, heap / 32, 0, heap / 2, 0, 0, 0);
            case QUERIER ->
                    new MemoryShares(
                            0, 0, heap / 16, heap / 16, heap / 4, heap / 8, 0, 0, heap / 2);
            case METRICS_GENERATOR -> new MemoryShares(0, 0, 0, 0, 0, 0, heap / 2, 0, 0);
            case BLOCK_BUILDER, BACKEND_SCHEDULER, BACKEND_WORKER ->
                    new MemoryShares(0, 0, heap / 32, heap / 32, 0, 0, 0, 0, 0);
        };
    }
}
