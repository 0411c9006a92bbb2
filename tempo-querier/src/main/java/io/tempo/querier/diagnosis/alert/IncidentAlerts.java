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
 * Polls for the incidents of all tenants, and sends them to an Alertmanager as alerts. Polling and
 * sending each have their own thread, so that neither waits for the other. Thread-safe.
 */
public final class IncidentAlerts implements AutoCloseable {

    /** The most alerts in one request. Prometheus uses the same batch size. */
    private static final int ALERTS_PER_REQUEST = 64;

    private final Alertmanager alertmanager;
    private final IncidentSearch search;
    private final Source source;
    private final Clock clock;
    private final Counter successes;
    private final Counter failures;
    private final PeriodicTask polling;
    private final PeriodicTask sending;
    private final Map<TenantId, TenantAlerts> alerts = new ConcurrentHashMap<>();

    /**
     * How long it last took to search all tenants for incidents. Only the polling thread uses this
     * field.
     */
    private Duration lastRound = Duration.ZERO;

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
        polling =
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
     * Validates the address and the files of a configuration, without connecting.
     *
     * @throws IOException if the configuration is invalid; the message names the key
     */
    public static void check(AlertmanagerConfig config) throws IOException {
        new Alertmanager(config).close();
    }

    /** Starts polling once in each interval. The first poll happens after one interval. */
    public void start(Duration interval) {
        // Pause even if searching all tenants took longer than the interval, so that other queries
        // get a turn.
        Duration pause = interval.dividedBy(6);
        polling.start(
                () -> {
                    Duration rest = interval.minus(lastRound);
                    return rest.compareTo(pause) > 0 ? rest : pause;
                });
        // The poll of a tenant that has alerts wakes the sender. The sender's own interval renews
        // the alerts when polls are slow or fail.
        sending.start(interval.plus(pause));
    }

    private void pollAll() throws IOException {
        long began = System.nanoTime();
        Set<TenantId> current = source.tenants().get();
        alerts.entrySet()
                .removeIf(one -> one.getValue().isEmpty() && !current.contains(one.getKey()));
        // Poll in a fixed order, so that a lasting problem always gives the same message and is
        // logged only once.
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
        if (firstProblem.isPresent()) {
            throw new IOException(firstProblem.get());
        }
    }

    /** Polls one tenant. Returns the reason if the poll failed or was incomplete. */
    private Optional<String> pollTenant(TenantId tenant) throws InterruptedIOException {
        Instant now = clock.instant();
        boolean isFirst = !alerts.containsKey(tenant);
        TenantAlerts own = alerts.computeIfAbsent(tenant, TenantAlerts::new);
        // The first poll looks far back, since after a restart it must find the old incidents whose
        // alerts were firing.
        Instant from = isFirst ? now.minus(TenantAlerts.LONGEST_RANGE) : own.rangeStart(now);
        try {
            Poll poll = search.poll(tenant, from, now);
            own.update(poll, clock.instant());
            // Send this tenant's alerts now, without waiting for the polls of other tenants.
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

    /**
     * Stops polling and sending. It does not resolve the alerts: the incidents go on, and another
     * process may be sending them.
     */
    @Override
    public void close() {
        polling.close();
        sending.close();
        alertmanager.close();
    }
}
