package io.tempo.querier.diagnosis.alert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.AlertmanagerConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.querier.diagnosis.incident.Severity;
import io.tempo.querier.frontend.QueryFrontend;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * Polls for the incidents of all tenants, and sends them to each Alertmanager as alerts. Polling
 * and sending have their own threads, so that neither waits for the other. Thread-safe.
 */
public final class IncidentAlerts implements AutoCloseable {

    /**
     * The tenants that are searched at a time. A search mostly waits for the object store, and a
     * slow tenant must not delay the others.
     */
    private static final int CONCURRENT_SEARCHES = 4;

    private final Search search;
    private final Supplier<Set<TenantId>> tenants;
    private final Severity minSeverity;
    private final Clock clock;
    private final PeriodicTask polling;
    private final List<AlertSender> deliveries;
    private final Map<TenantId, TenantAlerts> alerts = new ConcurrentHashMap<>();

    /** The starts of the alerts that fired in the Alertmanagers before the first round. */
    private final Map<Alert.Labels, Instant> inherited = new ConcurrentHashMap<>();

    /** Null until the first round has ended. */
    private volatile Round lastRound;

    private record Round(Instant start, Duration length, int tenants) {}

    /** Searches a tenant's faults up to the present. Blocks, and fails as any query does. */
    @FunctionalInterface
    interface Search {
        IncidentPollResult poll(TenantId tenant, Instant now, Severity minSeverity)
                throws InterruptedException;
    }

    /**
     * Where incidents are found. The suppliers are called from background threads, and must not
     * block.
     *
     * @param endCutoff a search ends at least this long before the present
     * @param tenants supplies the tenants to poll now
     * @param links supplies the links to the web UI; empty if there is no web UI
     */
    public record Source(
            QueryFrontend frontend,
            Duration endCutoff,
            Supplier<Set<TenantId>> tenants,
            Supplier<Optional<IncidentLinks>> links) {}

    /**
     * Creates the sender, which does nothing until {@link #start} is called.
     *
     * @throws IOException if the configuration is invalid; the message names the key
     */
    public IncidentAlerts(
            AlertmanagerConfig config, Source source, Clock clock, MeterRegistry metrics)
            throws IOException {
        this(
                config,
                new IncidentSearch(source.frontend(), source.endCutoff()),
                source.tenants(),
                source.links(),
                clock,
                metrics);
    }

    IncidentAlerts(
            AlertmanagerConfig config,
            Search search,
            Supplier<Set<TenantId>> tenants,
            Supplier<Optional<IncidentLinks>> links,
            Clock clock,
            MeterRegistry metrics)
            throws IOException {
        this.search = search;
        this.tenants = tenants;
        this.clock = clock;
        minSeverity = Severity.valueOf(config.minSeverity().toUpperCase(Locale.ROOT));
        AlertJson json = new AlertJson(config.externalLabels(), links);
        deliveries =
                AlertmanagerClient.allOf(config).stream()
                        .map(one -> new AlertSender(one, alerts.values(), json, clock, metrics))
                        .toList();
        polling =
                new PeriodicTask(
                        "incident-search",
                        "the search for incidents is incomplete, will retry",
                        metrics,
                        this::pollAll);
    }

    /**
     * Validates the addresses, labels and files of a configuration, without connecting.
     *
     * @throws IOException if the configuration is invalid; the message names the key
     */
    public static void check(AlertmanagerConfig config) throws IOException {
        var _ = new AlertJson(config.externalLabels(), Optional::empty);
        AlertmanagerClient.allOf(config).forEach(AlertmanagerClient::close);
    }

    /** Starts polling once in each interval. The first poll happens after one interval. */
    public void start(Duration interval) {
        // Pause even if searching all tenants took longer than the interval, so that other queries
        // get a turn.
        Duration pause = interval.dividedBy(6);
        polling.start(() -> {
            Duration rest = lastRound == null ? interval : interval.minus(lastRound.length);
            return rest.compareTo(pause) > 0 ? rest : pause;
        });
        // Each round wakes the deliveries. Their own interval renews the alerts when it is slow.
        deliveries.forEach(one -> one.task().start(interval.plus(pause)));
    }

    /** Polls and sends once in the calling thread, for a sender that has not been started. */
    void runOnce() {
        polling.runOnce();
        deliveries.forEach(one -> one.task().runOnce());
    }

    private void pollAll() throws IOException {
        if (lastRound == null) {
            deliveries.forEach(one -> inherited.putAll(one.firing()));
        }
        Instant start = clock.instant();
        long began = System.nanoTime();
        Set<TenantId> current = tenants.get();
        alerts.entrySet()
                .removeIf(one -> one.getValue().isEmpty() && !current.contains(one.getKey()));
        // Keep a fixed order, so that a lasting problem always gives the same message and is
        // logged only once.
        Set<TenantId> all = new TreeSet<>(Comparator.comparing(TenantId::value));
        all.addAll(current);
        all.addAll(alerts.keySet());
        List<Future<Optional<String>>> polls;
        try (ExecutorService threads =
                Executors.newFixedThreadPool(
                        CONCURRENT_SEARCHES,
                        Thread.ofVirtual().name("incident-search-", 0).factory())) {
            polls =
                    threads.invokeAll(
                            all.stream()
                                    .<Callable<Optional<String>>>map(tenant -> () -> poll(tenant))
                                    .toList());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        }
        lastRound = new Round(start, Duration.ofNanos(System.nanoTime() - began), all.size());
        wakeDeliveries();
        int next = 0;
        for (TenantId tenant : all) {
            Future<Optional<String>> poll = polls.get(next++);
            Optional<String> problem =
                    poll.state() == Future.State.SUCCESS
                            ? poll.resultNow()
                            : Optional.of(poll.exceptionNow().toString());
            if (problem.isPresent()) {
                throw new IOException("tenant " + tenant.value() + ": " + problem.get());
            }
        }
    }

    /** Polls one tenant. Returns the reason if the poll was incomplete. */
    private Optional<String> poll(TenantId tenant) throws InterruptedException {
        TenantAlerts own =
                alerts.computeIfAbsent(
                        tenant, _ -> new TenantAlerts(tenant, minSeverity, inherited));
        IncidentPollResult poll = search.poll(tenant, clock.instant(), minSeverity);
        // Send a new alert now, without waiting for the polls of other tenants.
        if (own.update(poll, clock.instant())) {
            wakeDeliveries();
        }
        return poll.missing().stream().findFirst().map(what -> "could not read " + what);
    }

    private void wakeDeliveries() {
        deliveries.forEach(one -> one.task().wake());
    }

    /** Returns the content of {@code /status/alerts}. Times are in RFC 3339, and "" for never. */
    public JsonNode status() {
        Instant now = clock.instant();
        Round round = lastRound;
        ObjectNode status =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("minSeverity", minSeverity.word())
                        .put(
                                "firing",
                                alerts.values().stream().mapToLong(one -> one.firing(now)).sum())
                        .put("lastSearch", round == null ? "" : round.start.toString())
                        .put("searchMs", round == null ? 0 : round.length.toMillis())
                        .put("tenants", round == null ? 0 : round.tenants)
                        .put("searchProblem", polling.problem().orElse(""));
        ArrayNode alertmanagers = status.putArray("alertmanagers");
        deliveries.forEach(one -> one.writeStatus(alertmanagers.addObject()));
        return status;
    }

    /**
     * Stops polling and sending. It does not resolve the alerts: the incidents go on, and another
     * process may be sending them.
     */
    @Override
    public void close() {
        polling.close();
        deliveries.forEach(AlertSender::close);
    }
}
