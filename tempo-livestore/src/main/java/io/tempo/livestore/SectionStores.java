package io.tempo.livestore;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexStore;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.DirectoryLock;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.tasks.PeriodicTask;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * What the stores of all partitions of a process share: memory, the directory of local blocks, the
 * threads that write them, and the sweeps. Thread-safe.
 *
 * <p>Local blocks are in {@code span-log/} below {@code live_store.wal.path}. They spare memory and
 * outlive nothing: the span log is read again after a restart, so what an earlier process left
 * there is deleted at start.
 */
public final class SectionStores implements AutoCloseable {

    private static final String DIRECTORY = "span-log";
    private static final long COLUMN_CACHE_BYTES = 64 << 20;

    /** A head with a smaller part of the memory than one of so many is small. */
    private static final int SMALL_HEAD = 16;

    private final Path lockedDirectory;
    private final LocalBlocks.ObjectStores objects;
    private final LiveContext context;
    private final TaskQueue tasks;
    private final PeriodicTask sweeps;
    private final List<SectionStore> stores = new CopyOnWriteArrayList<>();
    private DirectoryLock directoryLock;
    private LocalBlocks blocks;

    /**
     * @param settings what they say of the log does not matter here: there is none
     */
    public SectionStores(
            LiveStoreSettings settings, TenantPolicy policy, Clock clock, MeterRegistry registry) {
        this(settings, policy, clock, registry, LocalObjectStore::new);
    }

    SectionStores(
            LiveStoreSettings settings,
            TenantPolicy policy,
            Clock clock,
            MeterRegistry registry,
            LocalBlocks.ObjectStores objects) {
        this.lockedDirectory = settings.walPath();
        this.objects = objects;
        this.tasks = new TaskQueue("live-store-blocks", settings.writerBudget());
        this.context =
                new LiveContext(
                        settings.withWalPath(settings.walPath().resolve(DIRECTORY)),
                        new SpanLogPolicy(policy),
                        clock,
                        new LiveStoreMetrics(registry),
                        new LiveMemory(settings.memoryLimitBytes()));
        context.metrics().watch(tasks::pending, context.memory());
        this.sweeps =
                new PeriodicTask(
                        "live-store-sweep",
                        "a sweep of the live-store failed",
                        registry,
                        this::sweep);
    }

    /**
     * Takes the directory, empties it, and begins to sweep.
     *
     * @throws IOException naming the directory, if it cannot be used, or is in use by another
     *     process
     */
    public synchronized void start() throws IOException {
        open();
        sweeps.start(context.settings().flushCheckPeriod());
    }

    /** As {@link #start}, but sweeps only when it is told to. */
    synchronized void open() throws IOException {
        directoryLock = DirectoryLock.take("live_store.wal.path", lockedDirectory);
        LiveStoreFileCleaner.delete(context.settings().walPath());
        blocks =
                new LocalBlocks(
                        context.settings(),
                        context.policy(),
                        objects,
                        new ColumnCache(COLUMN_CACHE_BYTES),
                        store -> IndexStore.forJobs(store, List.of(new FactsPart())));
    }

    /** A store with nothing in it, for a partition. */
    public synchronized SectionStore create() {
        if (blocks == null) {
            throw new IllegalStateException("not started, or closed");
        }
        SectionStore store = new SectionStore(context, blocks, tasks, this::makeRoom);
        stores.add(store);
        return store;
    }

    /** Heap bytes of all columns, and of the blocks that are being written. */
    public long memoryBytes() {
        return context.memory().held();
    }

    /**
     * Where memory is nearly used up, cuts the largest head of all stores, whoever needs the room:
     * only what is cut becomes blocks. Small heads are left alone while blocks are being made, for
     * these free more.
     */
    private synchronized void makeRoom() {
        if (!context.memory().isNearlyFull()) {
            return;
        }
        SectionStore fullest = null;
        LiveTenant largest = null;
        for (SectionStore store : stores) {
            LiveTenant tenant = store.withLargestHead().orElse(null);
            if (tenant != null
                    && (largest == null || tenant.headMemoryBytes() > largest.headMemoryBytes())) {
                fullest = store;
                largest = tenant;
            }
        }
        if (largest != null
                && (tasks.pending() == 0
                        || largest.headMemoryBytes() >= context.memory().limit() / SMALL_HEAD)) {
            fullest.cutHead(largest);
        }
    }

    /** Cuts what is due, retries what has failed, deletes the files of what was let go. */
    void sweep() {
        for (SectionStore store : stores) {
            store.sweep();
            if (store.isGone()) {
                stores.remove(store);
            }
        }
        makeRoom();
    }

    /** Deletes the files of stores that were just closed, in the background. */
    public void sweepSoon() {
        sweeps.wake();
    }

    /** Whether a store was closed, and its files may still exist. */
    public boolean hasFilesOfClosedStores() {
        return stores.stream().anyMatch(SectionStore::isClosed);
    }

    /** Waits until no block is being written, or is due to be. */
    boolean awaitIdle(Duration most) throws InterruptedException {
        return tasks.awaitIdle(most);
    }

    /** Ends at once; the stores are of no use afterwards. */
    @Override
    public void close() {
        sweeps.close();
        stores.forEach(SectionStore::close);
        tasks.close();
        synchronized (this) {
            if (blocks != null) {
                blocks.close();
                blocks = null;
            }
            if (directoryLock != null) {
                directoryLock.close();
                directoryLock = null;
            }
        }
    }
}
