package io.tempo.querier.diagnosis.alert;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Sends the alerts of all tenants to one Alertmanager. It has its own thread, so that an
 * Alertmanager that hangs does not delay the others. Thread-safe.
 */
final class AlertSender implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(AlertSender.class);

    /** The most alerts in one request. Prometheus uses the same batch size. */
    private static final int ALERTS_PER_REQUEST = 64;

    private final AlertmanagerClient alertmanager;
    private final Collection<TenantAlerts> tenants;
    private final AlertJson json;
    private final Clock clock;
    private final Counter successes;
    private final Counter failures;
    private final PeriodicTask task;

    /** When Alertmanager last accepted all that was due; {@link Instant#MIN} if it never has. */
    private volatile Instant delivered = Instant.MIN;

    /** Creates an idle delivery. {@code tenants} is a view, which must be safe to iterate. */
    AlertSender(
            AlertmanagerClient alertmanager,
            Collection<TenantAlerts> tenants,
            AlertJson json,
            Clock clock,
            MeterRegistry metrics) {
        this.alertmanager = alertmanager;
        this.tenants = tenants;
        this.json = json;
        this.clock = clock;
        successes = requests("success", metrics);
        failures = requests("failure", metrics);
        task =
                new PeriodicTask(
                        "incident-alerts",
                        "cannot send alerts to Alertmanager, will retry",
                        metrics,
                        this::send);
    }

    private static Counter requests(String result, MeterRegistry metrics) {
        return Counter.builder("tempo_alertmanager_requests_total")
                .tag("result", result)
                .register(metrics);
    }

    PeriodicTask task() {
        return task;
    }

    /** Returns the starts of the alerts that fire in Alertmanager; none if it does not tell. */
    Map<Alert.Labels, Instant> firing() {
        try {
            return json.readStarts(alertmanager.firing(AlertJson.ALERT_NAME));
        } catch (IOException e) {
            log.warn(
                    "cannot read the firing alerts from {}, so alerts from before this restart may"
                            + " resolve although their incidents continue: {}",
                    alertmanager.url(),
                    e instanceof JsonProcessingException ? "expected JSON" : e.getMessage());
            return Map.of();
        }
    }

    private void send() throws IOException {
        Instant now = clock.instant();
        List<Alert> due =
                tenants.stream().flatMap(own -> own.due(now, delivered).stream()).toList();
        // An empty list is sent too, so that a wrong address or password shows before an outage.
        for (List<Alert> batch :
                due.isEmpty() ? List.of(due) : Lists.partition(due, ALERTS_PER_REQUEST)) {
            try {
                alertmanager.post(json.write(batch));
            } catch (IOException e) {
                failures.increment();
                throw e;
            }
            successes.increment();
        }
        delivered = now;
    }

    void writeStatus(ObjectNode status) {
        status.put("url", alertmanager.url())
                .put("lastDelivery", delivered.equals(Instant.MIN) ? "" : delivered.toString())
                .put("problem", task.problem().orElse(""));
    }

    @Override
    public void close() {
        task.close();
        alertmanager.close();
    }
}
