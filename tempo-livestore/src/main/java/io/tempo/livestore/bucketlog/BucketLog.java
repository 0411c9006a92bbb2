package io.tempo.livestore.bucketlog;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Peer;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.UnsupportedConditionException;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Writes the log of one incarnation. Records of all tenants are collected and written together
 * (group commit): at most once an interval, or as soon as an object is full. There is no thread:
 * one of the callers that wait in {@link #sync} writes for all, so an idle log makes no requests.
 * Thread-safe.
 */
public final class BucketLog {
    /** The default time between the starts of two writes. */
    public static final Duration INTERVAL = Duration.ofMillis(250);

    private static final int OBJECT_BYTES = 8 << 20;

    /** Closed objects that may wait to be written before further requests wait, too. */
    private static final int BACKLOG = 2;

    private static final long SYNC_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long SLOW_WRITE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ObjectStore store;
    private final UUID incarnation;
    private final long intervalNanos;
    private final Timer writes;
    private final Counter writtenBytes;
    private final Counter failedWrites;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    /** Segments whose records are needed, in the order of their first records. */
    private final Map<UUID, Held> held = new LinkedHashMap<>();

    /** Objects that take no more records, numbered from {@link #written}. */
    private final Deque<LogObject> closed = new ArrayDeque<>();

    private List<LogRecord> open = new ArrayList<>();
    private long openBytes;
    private long appendedBytes;

    /** The number of objects that are in the store, or were. */
    private volatile long written;

    /** The floor of the last object that was written. */
    private long writtenFloor;

    /** The object after the last one that has records. */
    private long recordsEnd;

    private boolean writing;
    private long writeBeganNanos;
    private boolean failing;
    private volatile boolean fenced;

    /** Objects below this number are deleted. */
    private final AtomicLong deleted = new AtomicLong();

    private record Held(TenantId tenant, long firstObject, long bytesBefore) {}

    /**
     * A segment whose records are needed.
     *
     * @param bytes of the log from its first record on, which cannot be deleted yet
     */
    public record Hold(UUID segment, TenantId tenant, long bytes) {}

    /** An empty log. */
    public BucketLog(
            ObjectStore store, UUID incarnation, Duration interval, MeterRegistry metrics) {
        this.store = store;
        this.incarnation = incarnation;
        this.intervalNanos = interval.toNanos();
        this.writeBeganNanos = System.nanoTime() - intervalNanos;
        this.writes = metrics.timer("tempo_peers_log_write_duration_seconds");
        this.writtenBytes = metrics.counter("tempo_peers_log_written_bytes_total");
        this.failedWrites = metrics.counter("tempo_peers_log_failed_writes_total");
    }

    /**
     * Checks that a store refuses to overwrite an object when told so; fencing depends on it.
     *
     * @throws IOException if it does not, or cannot be asked
     */
    public static void checkStore(ObjectStore store) throws IOException {
        String key = Peer.FOLDER + "trial-" + UUID.randomUUID();
        String problem = "it overwrote an object despite If-None-Match";
        try {
            store.putIfAbsent(key, new byte[] {1});
            store.putIfAbsent(key, new byte[] {2});
        } catch (PreconditionFailedException expected) {
            problem = null;
        } catch (UnsupportedConditionException e) {
            problem = e.getMessage();
        }
        store.delete(key);
        if (problem != null) {
            throw new IOException(
                    "peers.log: bucket needs an object store with conditional writes, but "
                            + problem
                            + ". Upgrade the store or use peers.log: local");
        }
    }

    /** Adds a record, and keeps the log from here on until its segment is {@link #release}d. */
    public void append(LogRecord record) {
        lock.lock();
        try {
            held.putIfAbsent(
                    record.segment(), new Held(record.tenant(), openNumber(), appendedBytes));
            appendedBytes += record.encodedBytes();
            recordsEnd = openNumber() + 1;
            open.add(record);
            openBytes += record.encodedBytes();
            if (openBytes >= OBJECT_BYTES) {
                closeObject();
                changed.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    private long openNumber() {
        return written + closed.size();
    }

    private void closeObject() {
        closed.add(new LogObject(floor(), open));
        open = new ArrayList<>();
        openBytes = 0;
    }

    private long floor() {
        return held.isEmpty() ? openNumber() : held.values().iterator().next().firstObject;
    }

    /** Whether a write has met another instance's seal. No later write succeeds. */
    public boolean isFenced() {
        return fenced;
    }

    /** Whether the last write has failed, or the current one takes unusually long. */
    public boolean isStalled() {
        lock.lock();
        try {
            return failing || (writing && System.nanoTime() - writeBeganNanos > SLOW_WRITE_NANOS);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns at once while writes keep up; otherwise waits for the records so far. Call it before
     * storing a request: while the store is down, requests are then refused whole, and their
     * retries leave no duplicates.
     *
     * @throws IOException as {@link #sync}
     */
    public void awaitRoom() throws IOException {
        lock.lock();
        try {
            if (isStalled() || closed.size() > BACKLOG) {
                syncUpTo(Math.max(recordsEnd, openNumber()));
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns when all records appended so far are in the store.
     *
     * @throws IOException if a write fails, takes too long or is fenced. The records may be in the
     *     store or not; the next call tries again
     */
    public void sync() throws IOException {
        lock.lock();
        try {
            syncUpTo(recordsEnd);
        } finally {
            lock.unlock();
        }
    }

    /** As {@link #sync}, without waiting for the interval; for callers that hold up other work. */
    public void syncNow() throws IOException {
        lock.lock();
        try {
            if (!open.isEmpty()) {
                closeObject();
            }
            syncUpTo(recordsEnd);
        } finally {
            lock.unlock();
        }
    }

    /** Writes an object even if there are no records, which shows whether the log is fenced. */
    public void probe() throws IOException {
        lock.lock();
        try {
            syncUpTo(openNumber() + 1);
        } finally {
            lock.unlock();
        }
    }

    private void syncUpTo(long end) throws IOException {
        long deadline = System.nanoTime() + SYNC_TIMEOUT_NANOS;
        while (written < end) {
            if (fenced) {
                throw new IOException("another instance has taken over this instance's log");
            }
            long now = System.nanoTime();
            long left = deadline - now;
            long untilDue = closed.isEmpty() || failing ? writeBeganNanos + intervalNanos - now : 0;
            if (left <= 0) {
                throw new IOException("object storage has not confirmed a write within 10 s");
            } else if (writing || untilDue > 0) {
                await(writing ? left : Math.min(left, untilDue));
            } else {
                writeNext();
            }
        }
    }

    @SuppressWarnings("WaitNotInLoop") // The caller loops.
    private void await(long nanos) throws InterruptedIOException {
        try {
            changed.awaitNanos(nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the log");
        }
    }

    /** Called with the lock, which is released during the request. */
    private void writeNext() throws IOException {
        if (closed.isEmpty()) {
            closeObject();
        }
        LogObject object = closed.getFirst();
        long number = written;
        writing = true;
        writeBeganNanos = System.nanoTime();
        boolean stored = false;
        lock.unlock();
        try {
            stored = create(LogObject.key(incarnation, number), object.encode());
            fenced = !stored;
        } finally {
            lock.lock();
            writing = false;
            failing = !stored;
            if (stored) {
                closed.removeFirst();
                written = number + 1;
                writtenFloor = object.floor();
            } else {
                failedWrites.increment();
            }
            changed.signalAll();
        }
    }

    /** Returns false if the key holds a seal. */
    private boolean create(String key, byte[] content) throws IOException {
        long began = System.nanoTime();
        try {
            store.putIfAbsent(key, content);
        } catch (PreconditionFailedException exists) {
            // An earlier attempt may have succeeded without an answer.
            if (!Arrays.equals(store.get(key), content)) {
                return false;
            }
        }
        writes.record(System.nanoTime() - began, TimeUnit.NANOSECONDS);
        writtenBytes.increment(content.length);
        return true;
    }

    /** The segments that keep objects of the log alive, oldest first. */
    public List<Hold> holds() {
        lock.lock();
        try {
            List<Hold> holds = new ArrayList<>();
            held.forEach(
                    (id, h) -> holds.add(new Hold(id, h.tenant, appendedBytes - h.bytesBefore)));
            return holds;
        } finally {
            lock.unlock();
        }
    }

    /** Marks the records of segments as no longer needed. */
    public void release(Collection<UUID> segments) {
        lock.lock();
        try {
            segments.forEach(held::remove);
        } finally {
            lock.unlock();
        }
    }

    /** Deletes the objects that only have records of released segments. */
    public synchronized void trim() throws IOException {
        long end;
        lock.lock();
        try {
            if (failing) {
                syncUpTo(openNumber());
            }
            if (writtenFloor < Math.min(floor(), recordsEnd)) {
                syncUpTo(openNumber() + 1);
            }
            end = writtenFloor;
        } finally {
            lock.unlock();
        }
        deleteUpTo(end);
    }

    private void deleteUpTo(long end) throws IOException {
        for (long number = deleted.get(); number < end; number = deleted.incrementAndGet()) {
            store.delete(LogObject.key(incarnation, number));
        }
    }

    /** Returns a test of whether all records appended so far have been deleted. */
    public BooleanSupplier deletionOfAll() {
        lock.lock();
        try {
            long end = recordsEnd;
            return () -> deleted.get() >= end;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Deletes the whole log if all segments are released. Nothing may be appended afterwards.
     *
     * @return whether it was deleted
     */
    public synchronized boolean deleteIfReleased() throws IOException {
        if (!holds().isEmpty()) {
            return false;
        }
        trim();
        deleteUpTo(written);
        return true;
    }
}
