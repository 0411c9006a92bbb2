package io.tempo.distributor;

import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.RequestException;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/**
 * Holds requests back while a limit clears, for protocols whose clients usually do not retry, such
 * as Zipkin's and Jaeger's. Waiting requests keep their memory, so they have a budget, of which no
 * tenant can take more than half. Thread-safe.
 */
final class ThrottledRequestQueue {

    /**
     * The longest wait. It is longer than live traces take to become idle, and shorter than the
     * receivers' timeouts.
     */
    private static final Duration MAX_WAIT = Duration.ofSeconds(25);

    private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);

    private final MemoryAccount memory;
    private final CountDownLatch stopped = new CountDownLatch(1);

    /** The bytes of each tenant's waiting requests. Guarded by this. */
    private final Map<TenantId, Long> bytesByTenant = new HashMap<>();

    ThrottledRequestQueue(long memoryBytes) {
        this.memory = new MemoryAccount(memoryBytes);
    }

    /**
     * Stores a request, and tries again for 25 seconds after a temporary refusal.
     *
     * @param heldBytes the memory that the request holds meanwhile
     * @throws RequestException the last refusal, which has been counted
     */
    Receipt store(TenantId tenant, Distributor.Push push, long heldBytes) throws RequestException {
        long deadline = System.nanoTime() + MAX_WAIT.toNanos();
        boolean reserved = false;
        try {
            while (true) {
                try {
                    return push.attempt();
                } catch (RequestException e) {
                    boolean mayWait = e.isTemporary() && deadline - System.nanoTime() > 0;
                    reserved = reserved || (mayWait && reserve(tenant, heldBytes));
                    if (!mayWait
                            || !reserved
                            || Uninterruptibles.awaitUninterruptibly(stopped, RETRY_INTERVAL)) {
                        throw push.refuse(e);
                    }
                }
            }
        } finally {
            if (reserved) {
                release(tenant, heldBytes);
            }
        }
    }

    private synchronized boolean reserve(TenantId tenant, long bytes) {
        if (!memory.tryAcquireShare(bytes, bytesByTenant.getOrDefault(tenant, 0L), 1)) {
            return false;
        }
        bytesByTenant.merge(tenant, bytes, Long::sum);
        return true;
    }

    private synchronized void release(TenantId tenant, long bytes) {
        memory.release(bytes);
        bytesByTenant.compute(tenant, (_, held) -> held == bytes ? null : held - bytes);
    }

    /** Ends all waits, for a shutdown. */
    void stop() {
        stopped.countDown();
    }
}
