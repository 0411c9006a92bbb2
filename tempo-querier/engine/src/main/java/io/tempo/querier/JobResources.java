package io.tempo.querier;

import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.querier.job.JobControl;

import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;

/**
 * Reserves the memory and the processor for one job, which reads its tables one after the other.
 * The job reserves memory before it fetches, decodes or collects data. It holds a processor only
 * while it computes, and gives it up while it waits for the bucket. Not thread-safe.
 */
public final class JobResources implements JobControl, ReadThrottle, AutoCloseable {

    /** The granularity of reservations. The first one also covers the thread and a footer. */
    private static final long STEP_BYTES = 256 << 10;

    /** The columns that are made of decoded pages take a little more than these. */
    private static final double COLUMN_FACTOR = 1.25;

    /**
     * The time slice of a job. The queries of a UI page would otherwise swap it at every page of a
     * column.
     */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final JobControl control;
    private final QueryAccount query;
    private final CpuSlots processors;
    private final MemoryReservation memory;

    private MemoryCategory category = MemoryCategory.FETCH;
    private long reservedBytes;
    private long answerBytes;
    private long keptBytes;
    private long fetchedBytes;
    private long decodedBytes;
    private long expectedBytes;
    private boolean needsProcessor;
    private boolean hasProcessor;
    private long computingSinceNanos;
    private long tableNanos;

    JobResources(JobControl control, QueryAccount query, CpuSlots processors) {
        this.control = control;
        this.query = query;
        this.processors = processors;
        this.memory = query.reserve(category, control.sequence());
    }

    /**
     * Records that the job has lost its memory before; see {@link MemoryReservation#markRestarted}.
     */
    void markRestarted() {
        memory.markRestarted();
    }

    /**
     * Begins a step of the work on a table or source, and waits for its turn.
     *
     * @param columnBytes reserved at once; more follows if the job decodes more
     */
    public void begin(MemoryCategory step, long columnBytes) {
        category = step;
        expectedBytes = columnBytes;
        // Lookups are short, so they leave it to the operating system to share the processors.
        needsProcessor = step != MemoryCategory.LOOKUP;
        reserve(neededBytes());
        proceed();
    }

    /** Keeps the memory of the data fetched so far reserved until the job ends. */
    void keepFetched() {
        keptBytes += fetchedBytes;
        fetchedBytes = 0;
    }

    /** Reserves further bytes until the job ends. */
    public void keep(long bytes) {
        keptBytes += bytes;
        grow();
    }

    /** Ends the work on a table or source: only the answer is kept. */
    public void end() {
        needsProcessor = false;
        releaseProcessor();
        tableNanos = 0;
        fetchedBytes = 0;
        decodedBytes = 0;
        expectedBytes = 0;
        reservedBytes = Math.min(reservedBytes, answerBytes + keptBytes);
        memory.force(reservedBytes);
    }

    @Override
    public void beforeRead(long bytes) {
        releaseProcessor();
        fetchedBytes += bytes;
        grow();
        checkCancelled();
    }

    @Override
    public void afterRead() {
        proceed();
    }

    @Override
    public void beforeDecode(long bytes) {
        decodedBytes += bytes;
        grow();
        checkpoint();
    }

    /** Ends a job that was cancelled, and lets a more urgent one compute first. */
    void checkpoint() {
        if (hasProcessor && System.nanoTime() - computingSinceNanos >= SLICE_NANOS) {
            countTime();
            if (processors.isWantedBefore(query)) {
                releaseProcessor();
            }
        }
        proceed();
    }

    @Override
    public void hold(long bytes) {
        answerBytes = bytes;
        grow();
        proceed();
    }

    private long neededBytes() {
        long columns = Math.max(expectedBytes, (long) (COLUMN_FACTOR * decodedBytes));
        return answerBytes + keptBytes + fetchedBytes + columns;
    }

    private void grow() {
        if (neededBytes() > reservedBytes) {
            reserve(neededBytes());
        }
    }

    private void reserve(long bytes) {
        long rounded = (bytes / STEP_BYTES + 1) * STEP_BYTES;
        memory.awaitSet(
                category,
                rounded,
                this::releaseProcessor,
                () -> control.isCancelled() || isRevoked());
        reservedBytes = rounded;
    }

    private void proceed() {
        checkCancelled();
        if (needsProcessor && !hasProcessor) {
            processors.acquire(query, control.sequence(), this::isCancelled);
            hasProcessor = true;
            computingSinceNanos = System.nanoTime();
        }
    }

    void checkCancelled() {
        if (isCancelled()) {
            throw new CancellationException("the job was cancelled");
        }
    }

    private void countTime() {
        long now = System.nanoTime();
        query.computed(now - computingSinceNanos);
        tableNanos += now - computingSinceNanos;
        computingSinceNanos = now;
        if (tableNanos >= QueryAccount.SHORT_NANOS) {
            query.markSlow();
        }
    }

    private void releaseProcessor() {
        if (hasProcessor) {
            hasProcessor = false;
            countTime();
            processors.release();
        }
    }

    /** Whether the job is {@linkplain #isCancelled cancelled} only to start again later. */
    boolean isRevoked() {
        return memory.isRevoked() && !control.isCancelled() && !query.isEnded();
    }

    @Override
    public boolean isCancelled() {
        return control.isCancelled() || query.isEnded() || memory.isRevoked();
    }

    @Override
    public Optional<QueryAccount> account() {
        return Optional.of(query);
    }

    @Override
    public long floorNanos() {
        return control.floorNanos();
    }

    @Override
    public long maxAnswerBytes() {
        return control.maxAnswerBytes();
    }

    @Override
    public void close() {
        releaseProcessor();
        memory.close();
    }
}
