package io.tempo.livestore.bucketlog;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/**
 * Writes the log of one incarnation. Records of all tenants are collected and written together
 * (group commit): at most once an interval, or as soon as an object is full. There is no timer: the
 * callers that wait in {@link #sync} start the writes, so an idle log makes no requests. They also
 * repeat a write that fails or hangs, and give up when the log is {@linkplain LogWriteScheduling
 * stalled}. Thread-safe.
 */
public final class BucketLog {
    private static final int OBJECT_BYTES = 8 << 20;

    /** Closed objects that may wait to be written before further requests wait, too. */
    private static final int BACKLOG = 2;

    /** Attempts of one write that may run at the same time. */
    private static final int MAX_RUNNING = 3;

    /**
     * The longest wait for one write, as a multiple of the stall time, however slow the store has
     * been.
     */
    private static final int MAX_WAIT = 5;

    /**
     * The recovery time, as a multiple of the stall time. It is longer than the store takes to give
     * up a conditional write.
     */
    private static final int RECOVERY = 10;

    private final ObjectStore store;
    private final UUID incarnation;
    private final LogWriteScheduling pacing;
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

    /** The write of the first closed object; null if none has begun. */
    private LogWrite write;

    /** When the last attempt began. */
    private long attemptNanos;

    /** A moving average of the durations of successful attempts. */
    private long usualWriteNanos;

    private long stallEndedNanos;

    /** Whether an attempt may yet create an object that was deleted. */
    private volatile boolean mayHaveStrays;

    private volatile boolean fenced;

    /** Objects below this number are deleted. */
    private final AtomicLong deleted = new AtomicLong();

    private record Held(TenantId tenant, long firstObject, long bytesBefore) {}

    /**
     * A segment whose records must not be deleted yet.
     *
     * @param bytes the size of the log from the segment's first record on, which cannot be deleted
     *     yet
     */
    public record Hold(UUID segment, TenantId tenant, long bytes) {}

    /** An empty log. */
    public BucketLog(
            ObjectStore store, UUID incarnation, LogWriteScheduling pacing, MeterRegistry metrics) {
        this.store = store;
        this.incarnation = incarnation;
        this.pacing = pacing;
        this.attemptNanos = System.nanoTime() - pacing.interval().toNanos();
        this.stallEndedNanos = System.nanoTime() - RECOVERY * pacing.stall().toNanos();
        this.writes = metrics.timer("tempo_peers_log_write_duration_seconds");
        this.writtenBytes = metrics.counter("tempo_peers_log_written_bytes_total");
        this.failedWrites = metrics.counter("tempo_peers_log_failed_writes_total");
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

    /** Why the log is stalled; empty if it is not. */
    public Optional<String> stallReason() {
        lock.lock();
        try {
            return isStalled() ? Optional.of(describeStall()) : Optional.empty();
        } finally {
            lock.unlock();
        }
    }

    private boolean isStalled() {
        return write != null && System.nanoTime() - write.beganNanos >= stallNanos();
    }

    private long stallNanos() {
        long least = pacing.stall().toNanos();
        return Math.clamp(3 * usualWriteNanos, least, MAX_WAIT * least);
    }

    private String describeStall() {
        return write.failure != null
                ? write.failure
                : "object storage has not confirmed a write for %d s"
                        .formatted(NANOSECONDS.toSeconds(System.nanoTime() - write.beganNanos));
    }

    /**
     * Returns at once while writes keep up, and otherwise waits for the records so far. Call it
     * before storing a request.
     *
     * @throws IOException at once if the log is stalled, so that another instance can take the
     *     request; else as {@link #sync}
     */
    public void awaitRoom() throws IOException {
        lock.lock();
        try {
            if (isStalled() && !fenced && untilNextAttempt() <= 0) {
                startAttempt();
            }
            checkNotFenced();
            if (isStalled()) {
                throw new IOException(describeStall());
            }
            if (closed.size() > BACKLOG) {
                syncUpTo(recordsEnd);
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns when all records appended so far are in the store.
     *
     * @throws IOException if the log stalls or is fenced. The records may be in the store or not;
     *     the next call tries again
     */
    public void sync() throws IOException {
        lock.lock();
        try {
            syncUpTo(recordsEnd);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Syncs like {@link #sync}, for callers that block other work: it does not wait for the
     * interval, and gives up later.
     */
    public void syncNow() throws IOException {
        lock.lock();
        try {
            if (!open.isEmpty()) {
                closeObject();
            }
            syncPatiently(recordsEnd);
        } finally {
            lock.unlock();
        }
    }

    /** Writes an object even if there are no records, which shows whether the log is fenced. */
    public void probe() throws IOException {
        lock.lock();
        try {
            syncPatiently(openNumber() + 1);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Probes the log like {@link #probe}, but also fails if it was stalled recently: a store that
     * has just recovered may not have done so for other instances yet.
     */
    public void requireStable() throws IOException {
        lock.lock();
        try {
            if (isStalled()
                    || System.nanoTime() - stallEndedNanos < RECOVERY * pacing.stall().toNanos()) {
                throw new IOException(
                        "writes to the log in the bucket are stalled, or have only just resumed");
            }
            syncUpTo(openNumber() + 1);
        } finally {
            lock.unlock();
        }
    }

    private void syncUpTo(long end) throws IOException {
        syncUpTo(end, stallNanos());
    }

    /** Syncs with a long timeout, for background work that must also succeed on a slow store. */
    private void syncPatiently(long end) throws IOException {
        syncUpTo(end, RECOVERY * pacing.stall().toNanos());
    }

    /** Called with the lock. Waits for each write at most {@code patienceNanos}. */
    private void syncUpTo(long end, long patienceNanos) throws IOException {
        long called = System.nanoTime();
        while (written < end) {
            checkNotFenced();
            if (untilNextAttempt() <= 0) {
                startAttempt();
            }
            if (written < end && !fenced) {
                long now = System.nanoTime();
                long left =
                        write == null
                                ? Long.MAX_VALUE
                                : patienceNanos - Math.min(now - called, now - write.beganNanos);
                if (left <= 0) {
                    throw new IOException(describeStall());
                }
                await(Math.min(left, untilNextAttempt()));
            }
        }
    }

    private void checkNotFenced() throws IOException {
        if (fenced) {
            throw new IOException("another instance has taken over this instance's log");
        }
    }

    private long untilNextAttempt() {
        long interval = pacing.interval().toNanos();
        long since = System.nanoTime() - attemptNanos;
        if (write == null) {
            return closed.isEmpty() ? interval - since : 0;
        }
        long hedge = stallNanos() / 2;
        if (write.running == 0) {
            return Math.min(interval, hedge) - since;
        }
        return write.running < MAX_RUNNING ? hedge - since : Long.MAX_VALUE;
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

    /** Called with the lock, which is released meanwhile. */
    private void startAttempt() {
        attemptNanos = System.nanoTime();
        if (write == null) {
            if (closed.isEmpty()) {
                closeObject();
            }
            write = new LogWrite(incarnation, written, closed.getFirst(), attemptNanos);
        }
        LogWrite started = write;
        started.running++;
        if (++started.attempts > 1) {
            mayHaveStrays = true;
        }
        lock.unlock();
        try {
            pacing.writers().execute(() -> attempt(started));
        } finally {
            lock.lock();
        }
    }

    private void attempt(LogWrite attempted) {
        long began = System.nanoTime();
        try {
            boolean created = attempted.create(store);
            ended(attempted, () -> confirm(created, System.nanoTime() - began));
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            failedWrites.increment();
            ended(attempted, () -> attempted.failure = String.valueOf(e.getMessage()));
        }
    }

    /** Applies the outcome of an attempt, unless another attempt has succeeded meanwhile. */
    private void ended(LogWrite attempted, Runnable outcome) {
        lock.lock();
        try {
            attempted.running--;
            if (attempted == write) {
                outcome.run();
            }
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void confirm(boolean created, long nanos) {
        if (!created) {
            fenced = true;
            write.failure = "another instance has taken it over";
            failedWrites.increment();
            return;
        }
        if (isStalled()) {
            stallEndedNanos = System.nanoTime();
        }
        writes.record(nanos, NANOSECONDS);
        writtenBytes.increment(write.content().length);
        usualWriteNanos = (usualWriteNanos + nanos) / 2;
        writtenFloor = closed.removeFirst().floor();
        written = write.number + 1;
        write = null;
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
            if (write != null) {
                syncPatiently(openNumber());
            }
            if (writtenFloor < Math.min(floor(), recordsEnd)) {
                syncPatiently(openNumber() + 1);
            }
            end = writtenFloor;
        } finally {
            lock.unlock();
        }
        deleteUpTo(end, pacing.parallelDeletes());
    }

    private void deleteUpTo(long end, int atOnce) throws IOException {
        while (deleted.get() < end) {
            long next = Math.min(end, deleted.get() + atOnce);
            Concurrently.forEach(
                    LongStream.range(deleted.get(), next).boxed().toList(),
                    atOnce,
                    number -> store.delete(LogObject.key(incarnation, number)));
            deleted.set(next);
        }
    }

    /** Deletes objects that a late attempt has created again after their deletion. */
    public void deleteStrays() throws IOException {
        if (mayHaveStrays) {
            long end = deleted.get();
            for (long number : SealedLog.recordNumbers(store, incarnation)) {
                if (number < end) {
                    store.delete(LogObject.key(incarnation, number));
                }
            }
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
     * @param emptyResult stored as the result of a takeover if an object may yet appear, so that
     *     other instances delete it
     * @return whether it was deleted
     */
    public synchronized boolean deleteIfReleased(byte[] emptyResult) throws IOException {
        if (!holds().isEmpty()) {
            return false;
        }
        trim();
        if (mayHaveStrays) {
            SealedLog.propose(store, incarnation, emptyResult);
        }
        // In order, since a takeover after a crash starts from the last object.
        deleteUpTo(written, 1);
        return true;
    }
}
