package io.tempo.app.process;

import io.tempo.core.config.StorageConfig;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PollSettings;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The blocks of object storage, as a process sees them. */
final class StoredBlocks {

    private StoredBlocks() {}

    /** Opens the configured place. */
    static BlockStore open(Shell shell) throws IOException {
        HeapBudgets memory = shell.memory();
        BlockStore store =
                new BlockStore(
                        ObjectStores.open(shell.config().storage().trace(), shell.metrics()),
                        memory.bytes(MemoryShare.READER_CACHE),
                        memory.bytes(MemoryShare.BLOOM_CACHE),
                        new ColumnCache(memory.bytes(MemoryShare.COLUMN_CACHE)));
        memory.addCache(MemoryShare.READER_CACHE, store::resizeReaderCache);
        memory.addCache(MemoryShare.BLOOM_CACHE, store::resizeBloomCache);
        memory.addCache(MemoryShare.COLUMN_CACHE, store.columns()::resize);
        store.bindMetrics(shell.metrics());
        return shell.serving("store", store);
    }

    /**
     * Keeps a list of the blocks up to date.
     *
     * @param needed whether the process is not ready while the list is not up to date
     * @param builds whether this process writes the indexes that the others read: whoever looks
     *     after the blocks does
     */
    static BlockListPoller poll(
            Shell shell,
            BlockStore store,
            BlockList blocks,
            boolean needed,
            BooleanSupplier builds) {
        StorageConfig.Trace trace = shell.config().storage().trace();
        PollSettings settings =
                new PollSettings(
                        trace.blocklistPoll(),
                        trace.blocklistPollConcurrency(),
                        trace.blocklistPollTenantConcurrency(),
                        trace.blocklistPollFallback(),
                        trace.blocklistPollStaleTenantIndex(),
                        Duration.ofMillis(trace.blocklistPollJitterMs()),
                        trace.blocklistPollTolerateConsecutiveErrors(),
                        trace.blocklistPollTolerateTenantFailures(),
                        trace.emptyTenantDeletionEnabled(),
                        trace.emptyTenantDeletionAge());
        BlockListPoller poller =
                new BlockListPoller(
                        store,
                        blocks,
                        settings,
                        tenant -> builds.getAsBoolean(),
                        shell.clock(),
                        shell.metrics());
        shell.onStart("reading the list of blocks", poller::start);
        return shell.serving(
                "blocklist-poller",
                poller,
                () -> needed ? poller.unreadyReason() : Optional.empty());
    }
}
