package io.tempo.core.server;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A number of bytes that may be held at the same time. Who cannot get what it asks for must refuse,
 * not wait. Thread-safe.
 */
public final class MemoryBudget {

    private volatile long limit;
    private final AtomicLong used = new AtomicLong();

    /** A budget of {@code limit} bytes. */
    public MemoryBudget(long limit) {
        this.limit = limit;
    }

    /** Takes {@code bytes} if they are still free; false otherwise. */
    public boolean tryAcquire(long bytes) {
        while (true) {
            long now = used.get();
            if (now + bytes > limit) {
                return false;
            }
            if (used.compareAndSet(now, now + bytes)) {
                return true;
            }
        }
    }

    /**
     * Takes {@code bytes} for one of several holders, unless the holder would then have more than
     * {@code ratio} times the bytes that remain free. With a ratio of 1, one greedy holder stops at
     * half of the budget and n of them at 1/(n+1) each, so there is room for a newcomer without
     * taking anything back (Choudhury and Hahne, Dynamic Queue Length Thresholds, 1998).
     *
     * @param held bytes that this holder has taken so far
     */
    public boolean tryAcquireShare(long bytes, long held, int ratio) {
        return (held + bytes) / ratio <= limit - used.get() - bytes && tryAcquire(bytes);
    }

    /** Lowers the limit for good, for a user with a budget of its own; returns {@code bytes}. */
    public synchronized long setAside(long bytes) {
        limit -= bytes;
        return bytes;
    }

    /** Gives back {@code bytes} taken before. */
    public void release(long bytes) {
        used.addAndGet(-bytes);
    }

    /** Bytes taken and not given back. */
    public long used() {
        return used.get();
    }

    /** The most that can be taken. */
    public long limit() {
        return limit;
    }
}
