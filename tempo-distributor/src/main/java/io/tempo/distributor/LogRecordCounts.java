package io.tempo.distributor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpLogs;

import java.time.Instant;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;

/** Counts what became of log records, for the status page and as a metric. Thread-safe. */
final class LogRecordCounts {

    private final MeterRegistry registry;
    private final Map<OtlpLogs.Drop, Long> dropped = new EnumMap<>(OtlpLogs.Drop.class);
    private long kept;
    private long refused;
    private long refusedRequests;
    private long lastRefusedMillis;

    /** The reason for the last refusal; null if there was none. */
    private String lastRefusal;

    LogRecordCounts(MeterRegistry registry) {
        this.registry = registry;
    }

    synchronized void kept(TenantId tenant, int records) {
        kept += records;
        count(tenant, "kept", records);
    }

    synchronized void dropped(TenantId tenant, OtlpLogs.Drop reason, int records) {
        dropped.merge(reason, (long) records, Long::sum);
        count(tenant, reason.name().toLowerCase(Locale.ROOT), records);
    }

    /** Counts records with an exception that could not be stored. */
    synchronized void refused(TenantId tenant, int records, String message) {
        refused += records;
        count(tenant, "refused", records);
        remember(message);
    }

    /** Counts a request whose records were not read. */
    synchronized void refusedRequest(String message) {
        refusedRequests++;
        remember(message);
    }

    private void remember(String message) {
        lastRefusedMillis = System.currentTimeMillis();
        lastRefusal = message;
    }

    private void count(TenantId tenant, String outcome, int records) {
        registry.counter(
                        "tempo_distributor_log_records_total",
                        "tenant",
                        tenant.value(),
                        "outcome",
                        outcome)
                .increment(records);
    }

    synchronized ObjectNode toJson() {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("kept", kept);
        json.putObject("dropped")
                .put("noException", dropped.getOrDefault(OtlpLogs.Drop.NO_EXCEPTION, 0L))
                .put("noSpan", dropped.getOrDefault(OtlpLogs.Drop.NO_SPAN, 0L))
                .put("notSampled", dropped.getOrDefault(OtlpLogs.Drop.NOT_SAMPLED, 0L))
                .put("lowSeverity", dropped.getOrDefault(OtlpLogs.Drop.LOW_SEVERITY, 0L));
        json.put("refused", refused).put("refusedRequests", refusedRequests);
        if (lastRefusal != null) {
            json.put("lastRefused", Instant.ofEpochMilli(lastRefusedMillis).toString())
                    .put("lastRefusal", lastRefusal);
        }
        return json;
    }
}
