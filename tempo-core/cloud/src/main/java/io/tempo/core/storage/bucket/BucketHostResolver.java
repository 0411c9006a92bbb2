package io.tempo.core.storage.bucket;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Resolves the hosts of a bucket's client, and returns their last addresses while DNS fails.
 * HTTP/1.1 needs a connection for each concurrent request, so a hanging lookup would otherwise
 * stall a read, and {@link BucketProbe} would then close the connections that still work.
 *
 * <p>The addresses are kept for as long as lookups time out. After any other failure they are kept
 * for five minutes, since Java does not tell a name that is gone from a name server that is down.
 * Thread-safe.
 */
public final class BucketHostResolver {

    /**
     * A DNS lookup that takes this long counts as hanging. This is the shortest timeout that
     * resolv.conf allows.
     */
    private static final Duration HANGING = Duration.ofSeconds(1);

    private static final Duration KEPT = Duration.ofMinutes(5);

    @FunctionalInterface
    interface Dns {
        InetAddress[] lookUp(String host) throws UnknownHostException;
    }

    private record Lookup(Future<InetAddress[]> result, long beganNanos) {}

    private final Dns dns;
    private final LongSupplier nanoTime;
    private final Map<String, InetAddress[]> last = new ConcurrentHashMap<>();
    private final Map<String, Long> failingSinceNanos = new ConcurrentHashMap<>();
    private final Map<String, Lookup> running = new ConcurrentHashMap<>();

    /** Resolves through the JVM. */
    public BucketHostResolver() {
        this(InetAddress::getAllByName, System::nanoTime);
    }

    BucketHostResolver(Dns dns, LongSupplier nanoTime) {
        this.dns = dns;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns a host's addresses. Waits for at most a second if it has earlier ones.
     *
     * @throws UnknownHostException if the host is not found, or this thread is interrupted
     */
    public InetAddress[] resolve(String host) throws UnknownHostException {
        InetAddress[] known = last.get(host);
        Lookup lookup = running.computeIfAbsent(host, this::start);
        long waitNanos = lookup.beganNanos + HANGING.toNanos() - nanoTime.getAsLong();
        try {
            return lookup.result.get(
                    known == null ? Long.MAX_VALUE : waitNanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException silent) {
            return known;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnknownHostException(host + ": the lookup was interrupted");
        } catch (ExecutionException e) {
            throw new UnknownHostException(e.getCause().getMessage());
        }
    }

    private Lookup start(String host) {
        long began = nanoTime.getAsLong();
        FutureTask<InetAddress[]> task = new FutureTask<>(() -> lookUp(host, began));
        // A lookup cannot be interrupted, and would hold the carrier of a virtual thread.
        Thread.ofPlatform().daemon().name("bucket-lookup").start(task);
        return new Lookup(task, began);
    }

    private InetAddress[] lookUp(String host, long began) throws UnknownHostException {
        try {
            InetAddress[] found = dns.lookUp(host);
            last.put(host, found);
            failingSinceNanos.remove(host);
            return found;
        } catch (UnknownHostException e) {
            long now = nanoTime.getAsLong();
            boolean timedOut = now - began >= HANGING.toNanos();
            long since = failingSinceNanos.merge(host, now, (first, _) -> timedOut ? now : first);
            if (now - since < KEPT.toNanos() && last.containsKey(host)) {
                return last.get(host);
            }
            last.remove(host);
            throw e;
        } finally {
            running.remove(host);
        }
    }
}
