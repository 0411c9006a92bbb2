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
 * dial the old address of a pod that has been replaced.
 *
 * @param server gives the port, and the name that the server's certificate must have
 * @param timeout how long a call waits for the address
 */
record HostLookup(String host, Endpoint server, Duration timeout) implements EndpointSelector {

    /** A lookup blocks, and callers may be event loops. */
    private static final Executor THREADS =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().name("lookup-", 0).daemon().factory());

    /** Calls share a host's running lookup, so that a hanging DNS server blocks only one thread. */
    private static final Map<String, CompletableFuture<String>> RUNNING = new ConcurrentHashMap<>();

    @Override
    public Endpoint selectNow(ClientRequestContext call) {
        return null; // Armeria then calls select.
    }

    @Override
    @SuppressWarnings("deprecation") // It is the method that a selector must implement.
    public CompletableFuture<Endpoint> select(
            ClientRequestContext call, ScheduledExecutorService timer, long timeoutMillis) {
        return RUNNING.computeIfAbsent(
                        host, _ -> CompletableFuture.supplyAsync(this::lookUp, THREADS))
                .thenApply(server::withIpAddr)
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionallyCompose(
                        failure ->
                                CompletableFuture.failedFuture(
                                        failure instanceof TimeoutException
                                                ? new UnknownHostException(
                                                        host
                                                                + ": no answer from DNS within "
                                                                + timeout.toMillis()
                                                                + " ms")
                                                : failure));
    }

    private String lookUp() {
        try {
            return InetAddress.getAllByName(host)[0].getHostAddress();
        } catch (UnknownHostException e) {
            throw new CompletionException(e);
        } finally {
            RUNNING.remove(host);
        }
    }
}
