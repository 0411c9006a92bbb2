package io.tempo.querier.index;

import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;

/**
 * Reads index files for one job, in parallel. A read that fails or takes too long returns no
 * result, and the query scans the blocks instead. Not thread-safe.
 */
public final class IndexReads implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(IndexReads.class);
    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(IndexReads.class);
    private static final int CONCURRENT_READS = 64;
    private static final long CHECK_MILLIS = 50;

    /** The query stops waiting when no read has ended for so long. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final QueryAccount account;
    private final MemoryReservation heads;
    private final long maxHeadBytes;
    private final Runnable check;
    private long headBytes;
    private long selectionBytes;

    /** Work on one item that may read from the store. It may outlast the query. */
    @FunctionalInterface
    public interface Read<T, R> {
        R apply(T item) throws IOException;
    }

    /**
     * Creates the reader for one job.
     *
     * @param maxHeadBytes the memory for the headers of the files that the job keeps open
     * @param check throws if the query is over
     */
    IndexReads(QueryAccount account, long maxHeadBytes, Runnable check) {
        this.account = account;
        this.heads = account.reserve(MemoryCategory.RESULT);
        this.maxHeadBytes = maxHeadBytes;
        this.check = check;
    }

    QueryAccount account() {
        return account;
    }

    /** Counts the heads that a selection holds; false if one job may not hold so much. */
    boolean holdHeads(long bytes) {
        if (bytes > headBytes && bytes <= maxHeadBytes) {
            headBytes = bytes;
            heads.force(headBytes + selectionBytes);
        }
        return bytes <= maxHeadBytes;
    }

    /** Counts what a selection notes about its blocks. */
    void holdSelection(long bytes) {
        if (bytes > selectionBytes) {
            selectionBytes = bytes;
            heads.force(headBytes + selectionBytes);
        }
    }

    @Override
    public void close() {
        heads.close();
    }

    /** The result for each item, in their order. */
    public <T, R> List<Optional<R>> each(List<T> items, Read<T, R> read)
            throws InterruptedException {
        int count = items.size();
        AtomicReferenceArray<R> results = new AtomicReferenceArray<>(count);
        AtomicInteger next = new AtomicInteger();
        CountDownLatch left = new CountDownLatch(count);
        Runnable worker =
                () -> {
                    for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
                        try {
                            results.set(i, read.apply(items.get(i)));
                        } catch (NoSuchObjectException e) {
                            log.debug("an index file was deleted: {}", e.getMessage());
                        } catch (IOException | RuntimeException e) {
                            WARNINGS.warn(
                                    e.getClass(),
                                    "reading an index failed, will scan its blocks: {}",
                                    e.toString());
                        } finally {
                            left.countDown();
                        }
                    }
                };
        for (int i = 0; i < Math.min(count, CONCURRENT_READS); i++) {
            Thread.ofVirtual().name("index-read").start(worker);
        }
        try {
            await(left);
        } finally {
            // Reads under way are not interrupted: other queries may share them.
            next.set(count);
        }
        return IntStream.range(0, count)
                .mapToObj(i -> Optional.ofNullable(results.get(i)))
                .toList();
    }

    private void await(CountDownLatch left) throws InterruptedException {
        long pending = left.getCount();
        long since = System.nanoTime();
        while (!left.await(CHECK_MILLIS, TimeUnit.MILLISECONDS)) {
            check.run();
            if (left.getCount() < pending) {
                pending = left.getCount();
                since = System.nanoTime();
            } else if (System.nanoTime() - since > PATIENCE.toNanos()) {
                WARNINGS.warn(
                        PATIENCE,
                        "reading indexes takes over {} s, will scan the blocks instead; check the"
                                + " latency of object storage",
                        PATIENCE.toSeconds());
                return;
            }
        }
    }
}
