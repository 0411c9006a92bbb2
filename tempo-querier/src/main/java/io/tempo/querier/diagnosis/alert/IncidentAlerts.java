package io.tempo.querier.diagnosis.alert;

import com.google.common.collect.Lists;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.AlertmanagerConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.querier.frontend.QueryFrontend;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Looks for the incidents of all tenants, and sends them to an Alertmanager. Looking and sending
 * have a thread each, so that neither waits for the other. Thread-safe.
 */
public final class IncidentAlerts implements AutoCloseable {

    /** As many as Prometheus sends at a time. */
    private static final int ALERTS_PER_REQUEST = 64;

    private final Alertmanager alertmanager;
    private final IncidentSearch search;
    private final Source source;
    private final Clock clock;
    private final Counter successes;
    private final Counter failures;
    private final PeriodicTask looking;
    private final PeriodicTask sending;
    private final Map<TenantId, TenantAlerts> alerts = new ConcurrentHashMap<>();

    /** How long the last round of looks took. Only the looking thread uses it. */
    private Duration lastRound = Duration.ZERO;

    /**
     * Where incidents are found. The suppliers are called in the background, and must not block.
     *
     * @param endCutoff a search ends at least so long before the present
     * @param tenants those to look at now
     * @param links empty if there is no web UI
     */
    public record Source(
            QueryFrontend frontend,
            Duration endCutoff,
            Supplier<Set<TenantId>> tenants,
            Supplier<Optional<IncidentLinks>> links) {}

    /**
     * Does nothing until it is started.
     *
     * @throws IOException naming the key that cannot be used
     */
    public IncidentAlerts(
            AlertmanagerConfig config, Source source, Clock clock, MeterRegistry metrics)
            throws IOException {
        alertmanager = new Alertmanager(config);
        search = new IncidentSearch(source.frontend(), source.endCutoff());
        this.source = source;
        this.clock = clock;
        successes = requests("success", metrics);
        failures = requests("failure", metrics);
        sending =
                new PeriodicTask(
                        "incident-alerts",
                        "cannot send alerts to Alertmanager, will retry",
                        metrics,
                        this::send);
        looking =
                new PeriodicTask(
                        "incident-search",
                        "the search for incidents is incomplete, will retry",
                        metrics,
                        this::pollAll);
    }

    private static Counter requests(String result, MeterRegistry metrics) {
        return Counter.builder("tempo_alertmanager_requests_total")
                .description("Requests that sent incidents to Alertmanager")
                .tag("result", result)
                .register(metrics);
    }

    /**
     * Checks the address and the files of a configuration, and makes no connection.
     *
     * @throws IOException naming the key that cannot be used
     */
    public static void check(AlertmanagerConfig config) throws IOException {
        new Alertmanager(config).close();
    }

    /** Looks once in each interval, for the first time after one. */
    public void start(Duration interval) {
        // A round that overruns is still followed by a pause, in which other queries get a turn.
        Duration pause = interval.dividedBy(6);
        looking.start(
                () -> {
                    Duration rest = interval.minus(lastRound);
                    return rest.compareTo(pause) > 0 ? rest : pause;
                });
        // Each look wakes the sender. Its own interval renews the alerts while looks are slow.
        sending.start(interval.plus(pause));
    }

    private void pollAll() throws IOException {
        long began = System.nanoTime();
        Set<TenantId> current = source.tenants().get();
        alerts.entrySet()
                .removeIf(one -> one.getValue().isEmpty() && !current.contains(one.getKey()));
        // In a fixed order, so that a lasting problem has the same words, and is logged once.
        Set<TenantId> tenants = new TreeSet<>(Comparator.comparing(TenantId::value));
        tenants.addAll(current);
        tenants.addAll(alerts.keySet());
        Optional<String> firstProblem = Optional.empty();
        for (TenantId tenant : tenants) {
            Optional<String> problem = pollTenant(tenant);
            if (firstProblem.isEmpty()) {
                firstProblem = problem.map(text -> "tenant " + tenant.value() + ": " + text);
            }
        }
        lastRound = Duration.ofNanos(System.nanoTime() - began);
        sending.wake();
        if (firstProblem.isPresent()) {
            throw new IOException(firstProblem.get());
        }
    }

    /** Returns why the look failed or was partial, if it was. */
    private Optional<String> pollTenant(TenantId tenant) throws InterruptedIOException {
        Instant now = clock.instant();
        boolean isFirst = !alerts.containsKey(tenant);
        TenantAlerts own = alerts.computeIfAbsent(tenant, TenantAlerts::new);
        // A process that has restarted must find the old incidents whose alerts it was sending.
        Instant from = isFirst ? now.minus(TenantAlerts.LONGEST_RANGE) : own.rangeStart(now);
        try {
            Poll poll = search.poll(tenant, from, now);
            own.update(poll, clock.instant());
            // A sighting must not wait for the looks at other tenants.
            if (!own.isEmpty()) {
                sending.wake();
            }
            return poll.missing().stream().findFirst().map(what -> "could not read " + what);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException();
        } catch (RuntimeException e) {
            return Optional.of(e.toString());
        }
    }

    private void send() throws IOException {
        Instant now = clock.instant();
        List<Alert> due = alerts.values().stream().flatMap(own -> own.due(now).stream()).toList();
        for (List<Alert> batch : Lists.partition(due, ALERTS_PER_REQUEST)) {
            try {
                alertmanager.post(batch, source.links().get());
            } catch (IOException e) {
                failures.increment();
                throw e;
            }
            successes.increment();
            for (Alert alert : batch) {
                TenantAlerts own = alerts.get(alert.labels().tenant());
                if (own != null) {
                    own.accepted(alert);
                }
            }
        }
    }

    /** Sends no ends: the incidents go on, and another process may be sending them. */
    @Override
    public void close() {
        looking.close();
        sending.close();
        alertmanager.close();
    }
}
