package io.tempo.core.memory;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Tracks the heap bytes of one consumer, which may always use its whole limit. Callers never wait:
 * they refuse the work that gets no memory. Thread-safe.
 */
public final class MemoryAccount {

    private final AtomicLong limit;
    private final AtomicLong used = new AtomicLong();
    private final AtomicLong setAside = new AtomicLong();
    private final LongAdder refusals = new LongAdder();

    /** Creates an account outside any pool; see {@link MemoryPool#account}. */
    public MemoryAccount(long limitBytes) {
        this.limit = new AtomicLong(limitBytes);
    }

    /** Acquires bytes if they fit within the limit; returns false otherwise. */
    public boolean tryAcquire(long bytes) {
        while (true) {
            long now = used.get();
            if (now + bytes > limit()) {
                return refuse();
            }
            if (used.compareAndSet(now, now + bytes)) {
                return true;
            }
        }
    }

    /**
     * Takes bytes for one of several holders, unless the holder would then have more than {@code
     * ratio} times the bytes that remain free. With a ratio of 1, one greedy holder stops at half
     * of the limit and n of them at 1/(n+1) each, so there is room for a newcomer without taking
     * anything back (Choudhury and Hahne, Dynamic Queue Length Thresholds, 1998).
     *
     * @param held bytes that this holder has taken so far
     */
    public boolean tryAcquireShare(long bytes, long held, int ratio) {
        return hasShare(bytes, held, ratio) ? tryAcquire(bytes) : refuse();
    }

    boolean hasShare(long bytes, long held, int ratio) {
        return (held + bytes) / ratio <= limit() - used() - bytes;
    }

    /** Counts a refusal; returns false. */
    boolean refuse() {
        refusals.increment();
        return false;
    }

    /**
     * Acquires bytes without checking the limit, for callers that enforce it themselves. A negative
     * number releases them.
     */
    public void add(long bytes) {
        used.addAndGet(bytes);
    }

    /**
     * Lowers the limit permanently, for a consumer that tracks its own usage; returns {@code
     * bytes}.
     */
    public long setAside(long bytes) {
        limit.addAndGet(-bytes);
        setAside.addAndGet(bytes);
        return bytes;
    }

    /** Releases bytes that were acquired. */
    public void release(long bytes) {
        used.addAndGet(-bytes);
    }

    /** Bytes that are acquired and not released. */
    public long used() {
        return used.get();
    }

    /** The most bytes that can be acquired. */
    public long limit() {
        return limit.get();
    }

    /** Bytes that are used or set aside. */
    long reserved() {
        return used() + setAside.get();
    }

    long refusals() {
        return refusals.sum();
    }
}
