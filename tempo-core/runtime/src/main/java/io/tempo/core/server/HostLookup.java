package io.tempo.core.server;

import com.linecorp.armeria.client.ClientRequestContext;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.endpoint.EndpointSelector;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Looks a host up for each call, through the JVM, which caches addresses for {@code
 * networkaddress.cache.ttl}. Armeria's resolver keeps an address for its record's TTL, and so would
 * dial the old address of a pod that has been replaced. While a lookup fails or hangs, calls use an
 * open connection to the host, if there is one.
 *
 * @param server gives the port, and the name that the server's certificate must have
 * @param timeout how long a call without an open connection waits for the address
 */
record HostLookup(String host, Endpoint server, Duration timeout, ConnectedHosts connected)
        implements EndpointSelector {

    /** A lookup that has run for this long counts as hanging. */
    private static final Duration HANGING = Duration.ofMillis(500);

    /** Runs the lookups, because they block and callers may be event loops. */
    private static final Executor THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().name("lookup-", 0).daemon().factory());

    /** Calls share a host's running lookup, so that a hanging DNS server blocks only one thread. */
    private static final Map<String, Lookup> RUNNING = new ConcurrentHashMap<>();

    private record Lookup(CompletableFuture<InetAddress> address, long beganNanos) {}

    @Override
    public Endpoint selectNow(ClientRequestContext call) {
        return null; // Armeria then calls select.
    }

    @Override
    @SuppressWarnings("deprecation") // It is the method that a selector must implement.
    public CompletableFuture<Endpoint> select(
            ClientRequestContext call, ScheduledExecutorService timer, long timeoutMillis) {
        Lookup lookup =
                RUNNING.computeIfAbsent(
                        host,
                        _ ->
                                new Lookup(
                                        CompletableFuture.supplyAsync(this::lookUp, THREADS),
                                        System.nanoTime()));
        long waitNanos =
                connected.addressOf(host).isPresent()
                        ? lookup.beganNanos + HANGING.toNanos() - System.nanoTime()
                        : timeout.toNanos();
        return lookup.address
                .copy()
                .orTimeout(waitNanos, TimeUnit.NANOSECONDS)
                .handle(this::choose)
                .thenApply(address -> server.withIpAddr(address.getHostAddress()));
    }

    private InetAddress choose(InetAddress found, Throwable failure) {
        if (failure == null) {
            connected.resolved(host, found);
            return found;
        }
        connected.unresolved(host);
        return connected.addressOf(host).orElseThrow(() -> described(failure));
    }

    private CompletionException described(Throwable failure) {
        return switch (failure) {
            case CompletionException wrapped -> wrapped;
            case TimeoutException _ ->
                    new CompletionException(
                            new UnknownHostException(host + ": the DNS lookup has timed out"));
            default -> new CompletionException(failure);
        };
    }

    private InetAddress lookUp() {
        try {
            return InetAddress.getAllByName(host)[0];
        } catch (UnknownHostException e) {
            throw new CompletionException(e);
        } finally {
            RUNNING.remove(host);
        }
    }
}
