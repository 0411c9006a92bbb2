package io.tempo.querier.remote;

import com.linecorp.armeria.client.Endpoint;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.QuerierConfig;
import io.tempo.core.server.GrpcChannels;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.querier.job.JobRunner;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * A querier's connections to all query-frontends: looks up where they are again and again, and
 * takes jobs from each that was found for as long as it is there. Thread-safe.
 */
public final class FrontendPullers implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(FrontendPullers.class);

    private static final Comparator<Endpoint> ORDER = Comparator.comparing(Endpoint::toString);

    private final Settings settings;
    private final FrontendResolver resolver;
    private final GrpcChannels channels;
    private final JobRunner runner;
    private final ExecutorService workers;
    private final ExecutorService drains = Executors.newVirtualThreadPerTaskExecutor();
    private final Set<String> unresolvable = new HashSet<>();
    private final Map<Endpoint, JobPuller> pullers = new ConcurrentHashMap<>();
    private final PeriodicTask refresher;

    /**
     * What a querier is set to do.
     *
     * @param addresses as {@link DnsResolver} takes them
     * @param lookupInterval between looking them up
     * @param querier its own name, for logs
     * @param maxConcurrent jobs at a time, which all frontends share; where there are more
     *     frontends than that, each has one
     * @param perFrontend jobs of each frontend at a time instead; 0 to share {@code maxConcurrent}
     * @param scans how many jobs of each frontend may scan blocks at a time; 0 for all
     * @param waitingScans further scans of each frontend, which mostly wait for a bucket
     * @param drainTime how long jobs under way may take when this is closed
     * @param backoff between attempts to connect to one frontend
     */
    record Settings(
            List<String> addresses,
            Duration lookupInterval,
            String querier,
            int maxConcurrent,
            int perFrontend,
            int scans,
            int waitingScans,
            Duration drainTime,
            BackoffConfig backoff) {}

    FrontendPullers(
            Settings settings, FrontendResolver resolver, GrpcChannels channels, JobRunner runner, MeterRegistry metrics) {
        this.settings = settings;
        this.resolver = resolver;
        this.channels = channels;
        this.runner = runner;
        var threads = Thread.ofPlatform().daemon().name("querier-", 0).factory();
        this.workers = Executors.newCachedThreadPool(threads);
        this.refresher =
                new PeriodicTask(
                        "frontend-discovery",
                        "finding query-frontends failed",
                        metrics,
                        this::refresh);
        refresher.start(settings.lookupInterval());
        refresher.wake();
    }

    /**
     * Begins to look for frontends.
     *
     * @param scans how many jobs of each frontend may scan blocks at a time; 0 for all
     * @param waitingScans further scans of each frontend, which mostly wait for a bucket
     * @param drainTime how long jobs under way may take when this is closed
     * @throws IllegalArgumentException if the addresses are none
     * @throws IOException naming a file of certificates that cannot be used
     */
    public static FrontendPullers open(
            InternalToken token,
            QuerierConfig config,
            int scans,
            int waitingScans,
            Duration drainTime,
            JobRunner runner, MeterRegistry metrics)
            throws IOException {
        QuerierConfig.FrontendWorker worker = config.frontendWorker();
        List<String> addresses = DnsResolver.configured(worker);
        if (addresses.isEmpty()) {
            throw new IllegalArgumentException("querier.frontend_worker.frontend_address is empty");
        }
        Settings settings =
                new Settings(
                        addresses,
                        worker.dnsLookupDuration(),
                        worker.id().isEmpty() ? hostName() : worker.id(),
                        config.maxConcurrentQueries(),
                        worker.matchMaxConcurrent() ? 0 : Math.max(1, worker.parallelism()),
                        scans,
                        waitingScans,
                        drainTime,
                        worker.grpcClientConfig().backoffConfig());
        GrpcChannels channels =
                GrpcChannels.of(
                        "querier.frontend_worker.grpc_client_config",
                        worker.grpcClientConfig(),
                        token);
        return new FrontendPullers(settings, new DnsResolver(), channels, runner, metrics);
    }

    private static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException e) {
            return "querier";
        }
    }

    /** Why no jobs can come now; empty if some frontend is connected. */
    public Optional<String> unreadyReason() {
        if (pullers.values().stream().anyMatch(JobPuller::isConnected)) {
            return Optional.empty();
        }
        return Optional.of(
                "no query-frontend of "
                        + String.join(", ", settings.addresses())
                        + (pullers.isEmpty() ? " was found" : " is connected"));
    }

    private void refresh() {
        Set<Endpoint> now = new TreeSet<>(ORDER);
        for (String address : settings.addresses()) {
            now.addAll(lookUp(address));
        }
        for (Endpoint known : List.copyOf(pullers.keySet())) {
            if (pullers.get(known).isConnected()) {
                // Listed or not, it may have queries: a service leaves pods out that are not ready,
                // or stop. One that stops ends the stream itself.
                now.add(known);
            } else if (!now.contains(known)) {
                log.info("query-frontend {} is no longer listed; disconnecting", known);
                drain(pullers.remove(known));
            }
        }
        int index = Math.floorMod(settings.querier().hashCode(), Math.max(1, now.size()));
        for (Endpoint frontend : now) {
            int slots = slots(index++ % now.size(), now.size());
            JobPuller puller = pullers.get(frontend);
            if (puller == null) {
                pullers.put(frontend, connect(frontend, slots));
            } else {
                puller.resize(slots);
            }
        }
    }

    private List<Endpoint> lookUp(String address) {
        try {
            List<Endpoint> found = resolver.resolve(address);
            unresolvable.remove(address);
            return found;
        } catch (IOException | RuntimeException e) {
            if (unresolvable.add(address)) {
                log.warn("resolving query-frontends at {} failed: {}", address, e.toString());
            }
            // Open connections stay. Other addresses may belong to another pod by now.
            return List.of();
        }
    }

    /** The share of one of several frontends. Queriers differ in which of them has one more. */
    private int slots(int index, int frontends) {
        if (settings.perFrontend() > 0) {
            return settings.perFrontend();
        }
        int share = settings.maxConcurrent() / frontends;
        int more = settings.maxConcurrent() % frontends;
        return Math.max(1, index < more ? share + 1 : share);
    }

    private JobPuller connect(Endpoint frontend, int slots) {
        log.info("pulling jobs from query-frontend {}, {} at a time", frontend, slots);
        return new JobPuller(
                new JobPuller.Settings(
                        frontend,
                        settings.querier(),
                        slots,
                        settings.scans(),
                        settings.waitingScans(),
                        settings.backoff()),
                channels,
                runner,
                workers);
    }

    private void drain(JobPuller puller) {
        drains.execute(
                () -> {
                    try {
                        puller.drain(settings.drainTime());
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                });
    }

    /** Takes no further jobs, and waits for those under way, in the drain time. */
    @Override
    public void close() throws InterruptedException {
        refresher.close();
        new ArrayList<>(pullers.values()).forEach(this::drain);
        drains.close();
        pullers.clear();
        workers.shutdown();
        workers.awaitTermination(1, TimeUnit.SECONDS);
        channels.close();
    }
}
