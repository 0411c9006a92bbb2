package io.tempo.app.process;

import com.google.common.base.Suppliers;

import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.Target;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PollSettings;
import io.tempo.core.tasks.PeriodicTask;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The blocks of object storage, as a process sees them. */
final class StoredBlocks {

    private StoredBlocks() {}

    /** Opens the configured place. */
    static BlockStore open(Shell shell) throws IOException {
        ProcessMemory memory = shell.memory();
        BlockStore store =
                new BlockStore(
                        objects(shell),
                        memory.bytes(MemoryShare.READER_CACHE),
                        memory.bytes(MemoryShare.BLOOM_CACHE),
                        new ColumnCache(memory.bytes(MemoryShare.COLUMN_CACHE)));
        memory.addCache(MemoryShare.READER_CACHE, store::resizeReaderCache);
        memory.addCache(MemoryShare.BLOOM_CACHE, store::resizeBloomCache);
        memory.addCache(MemoryShare.COLUMN_CACHE, store.columns()::resize);
        store.bindMetrics(shell.metrics());
        return shell.serving("store", store);
    }

    /** Only a single process can accept spans without its bucket. */
    private static ObjectStore objects(Shell shell) throws IOException {
        Config config = shell.config();
        StorageConfig.Trace trace = config.storage().trace();
        if (config.target() != Target.ALL
                || config.peers().enabled()
                || trace.kind() == StorageBackend.LOCAL) {
            return ObjectStores.open(trace, shell.storeGuard(), shell.metrics());
        }
        Path note = config.liveStore().wal().path().resolve("last-bucket");
        return LazilyOpenedBucket.connect(trace, note, shell.metrics());
    }

    /** As {@link #open}, for a process that does not {@link #poll} but caches what it reads. */
    static BlockStore openWithoutList(Shell shell) throws IOException {
        BlockStore store = open(shell);
        String failure = "dropping removed blocks from the caches failed";
        shell.serving(
                        "cache-sweep",
                        new PeriodicTask(
                                "cache-sweep", failure, shell.metrics(), store::retainCached))
                .start(pollSettings(shell).interval());
        return store;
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
        BlockListPoller poller =
                new BlockListPoller(
                        store,
                        blocks,
                        pollSettings(shell),
                        tenant -> builds.getAsBoolean(),
                        shell.clock(),
                        shell.metrics());
        if (shell.config().target() == Target.QUERY_FRONTEND) {
            poller.startFromFreshIndexes();
        }
        Supplier<Long> bytes = Suppliers.memoizeWithExpiration(blocks::memoryBytes, Duration.ofSeconds(10));
        shell.memory().pool().count("block_list", bytes::get);
        shell.onStart("reading the list of blocks", poller::start);
        PeriodicTask ownFolders =
                new PeriodicTask(
                        "own-folders",
                        "writing the empty tenant indexes that Tempo expects failed",
                        shell.metrics(),
                        () -> {
                            if (builds.getAsBoolean()) {
                                store.writeIndexesOfOwnFolders(shell.clock().instant());
                            }
                        });
        shell.serving("own-folders", ownFolders).start(pollSettings(shell).interval());
        return shell.serving(
                "blocklist-poller",
                poller,
                () -> needed ? poller.unreadyReason() : Optional.empty());
    }

    private static PollSettings pollSettings(Shell shell) {
        StorageConfig.Trace trace = shell.config().storage().trace();
        return new PollSettings(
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
    }
}
