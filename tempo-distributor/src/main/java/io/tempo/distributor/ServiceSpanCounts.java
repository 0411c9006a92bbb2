package io.tempo.distributor;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Ascii;

import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.distributor.ReceivedSpanTotals.Service;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts received and refused spans, and truncated attributes, since the start of the process: in
 * total, and for up to {@value #MAX_SERVICES} services. Beyond that number, the services that send
 * least often are forgotten. Thread-safe.
 *
 * <p>Cost: one look-up per resource of a request.
 */
final class ServiceSpanCounts {

    static final int MAX_SERVICES = 1000;

    private static final int MAX_NAME_LENGTH = 200;

    private record Refusal(long millis, String message) {}

    private static final class Counts {
        final LongAdder received = new LongAdder();
        final LongAdder bytes = new LongAdder();
        final LongAdder refused = new LongAdder();
        final LongAdder truncated = new LongAdder();
        volatile long lastSeenMillis;
        volatile long lastLogsMillis;
        volatile Refusal lastRefusal;

        ReceivedSpanTotals.Counts totals() {
            return new ReceivedSpanTotals.Counts(received.sum(), bytes.sum(), refused.sum());
        }

        void writeTo(ObjectNode json) {
            json.put("receivedSpans", received.sum())
                    .put("refusedSpans", refused.sum())
                    .put("truncatedAttributes", truncated.sum());
            if (lastSeenMillis != 0) {
                json.put("lastSeen", Instant.ofEpochMilli(lastSeenMillis).toString());
            }
            if (lastLogsMillis != 0) {
                json.put("lastLogs", Instant.ofEpochMilli(lastLogsMillis).toString());
            }
            Refusal refusal = lastRefusal;
            if (refusal != null) {
                json.put("lastRefused", Instant.ofEpochMilli(refusal.millis).toString())
                        .put("lastRefusal", refusal.message);
            }
        }
    }

    private final Instant since = Instant.ofEpochMilli(System.currentTimeMillis());
    private final Counts total = new Counts();
    private final Map<TenantId, Counts> tenants = BoundedTenantMaps.newMap();
    private ReceivedSpanTotals lastTotals = ReceivedSpanTotals.NONE;
    private final Cache<Service, Counts> services =
            Caffeine.newBuilder().maximumSize(MAX_SERVICES).executor(Runnable::run).build();

    /** Counts the spans of a request, valid or not; the result counts their outcome. */
    Request received(TenantId tenant, SpanBatch batch) {
        return new Request(tenant, batch, true);
    }

    /**
     * Starts counting a request of log records, for which only truncated attributes are counted
     * here.
     */
    Request ofLogs(TenantId tenant, SpanBatch batch) {
        return new Request(tenant, batch, false);
    }

    /** Notes that a service has sent log records, whether or not any is kept. */
    void sentLogs(TenantId tenant, String service) {
        Service key = new Service(tenant.value(), Ascii.truncate(service, MAX_NAME_LENGTH, "…"));
        long now = System.currentTimeMillis();
        services.get(key, _ -> new Counts()).lastLogsMillis = now;
        total.lastLogsMillis = now;
    }

    /** The counts of the services in one request, by the index of their resource. */
    final class Request {

        private final SpanBatch batch;
        private final long nowMillis = System.currentTimeMillis();
        private final int[] spans;
        private final String[] names;
        private final Counts[] counts;
        private final Counts ofTenant;
        private final boolean countsSpans;

        private Request(TenantId tenant, SpanBatch batch, boolean countsSpans) {
            this.batch = batch;
            this.countsSpans = countsSpans;
            ofTenant = tenants.computeIfAbsent(tenant, _ -> new Counts());
            spans = new int[batch.resourceCount()];
            names = new String[spans.length];
            counts = new Counts[spans.length];
            int[] bytes = new int[spans.length];
            for (int s = 0; s < batch.spanCount(); s++) {
                bytes[batch.spanResource(s)] += batch.spanLength(s);
                spans[batch.spanResource(s)]++;
            }
            for (int r = 0; r < spans.length; r++) {
                spans[r] += batch.rejectedSpans(r);
                if (spans[r] == 0) {
                    continue;
                }
                names[r] = Ascii.truncate(batch.serviceName(r), MAX_NAME_LENGTH, "…");
                counts[r] = services.get(new Service(tenant.value(), names[r]), s -> new Counts());
                if (countsSpans) {
                    counts[r].bytes.add((long) bytes[r] + batch.resourceLength(r));
                }
                receive(counts[r], spans[r]);
            }
            receive(total, batch.spanCount() + (long) batch.rejectedSpans());
            receive(ofTenant, batch.spanCount() + (long) batch.rejectedSpans());
        }

        private void receive(Counts of, long received) {
            if (countsSpans) {
                of.received.add(received);
                of.lastSeenMillis = nowMillis;
            }
        }

        String service(int resource) {
            return names[resource] == null ? "" : names[resource];
        }

        void truncated(int resource) {
            total.truncated.increment();
            if (counts[resource] != null) {
                counts[resource].truncated.increment();
            }
        }

        /** The message is for the sender, and the reason is {@link ReceivedSpanTotals.Tenant}'s. */
        void refusedAll(String message, String reason) {
            for (int r = 0; r < spans.length; r++) {
                refuse(counts[r], spans[r], message);
            }
            refuseInTotal(batch.spanCount() + batch.rejectedSpans(), message, reason);
        }

        void refusedInvalid(String message) {
            for (int r = 0; r < spans.length; r++) {
                refuse(counts[r], batch.rejectedSpans(r), message);
            }
            refuseInTotal(batch.rejectedSpans(), message, message);
        }

        /** Spans that the sink does not name count for the first service of the request. */
        void refused(PushResult.Refusal refusal) {
            String message = refusal.message();
            refusal.indexes().stream()
                    .forEach(s -> refuse(counts[batch.spanResource(s)], 1, message));
            int unnamed = refusal.spans() - refusal.indexes().cardinality();
            refuse(counts[batch.spanResource(0)], unnamed, message);
            refuseInTotal(refusal.spans(), message, message);
        }

        private void refuseInTotal(int refused, String message, String reason) {
            // The total last, since a snapshot is renewed only when it changes.
            refuse(ofTenant, refused, reason);
            refuse(total, refused, message);
        }

        private void refuse(Counts of, int refused, String message) {
            if (countsSpans && refused > 0) {
                of.lastRefusal = new Refusal(nowMillis, message);
                of.refused.add(refused);
            }
        }
    }

    /** A snapshot, which is reused while no spans arrive. */
    synchronized ReceivedSpanTotals totals() {
        long spans = total.received.sum();
        long refused = total.refused.sum();
        if (spans != lastTotals.spans() || refused != lastTotals.refusedSpans()) {
            Map<Service, ReceivedSpanTotals.Counts> all = new HashMap<>();
            services.asMap().forEach((service, of) -> all.put(service, of.totals()));
            Map<String, ReceivedSpanTotals.Tenant> byTenant = new HashMap<>();
            tenants.forEach((tenant, of) ->
                    byTenant.put(
                            tenant.value(),
                            new ReceivedSpanTotals.Tenant(
                                    of.totals(),
                                    of.lastRefusal == null ? "" : of.lastRefusal.message)));
            lastTotals =
                    new ReceivedSpanTotals(spans, refused, Map.copyOf(byTenant), Map.copyOf(all));
        }
        return lastTotals;
    }

    ObjectNode toJson() {
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("since", since.toString());
        total.writeTo(json);
        ArrayNode list = json.putArray("services");
        services.asMap().entrySet().stream()
                .sorted(
                        Map.Entry.comparingByKey(
                                Comparator.comparing(Service::tenant).thenComparing(Service::name)))
                .forEach(entry ->
                        entry.getValue()
                                .writeTo(
                                        list.addObject()
                                                .put("tenant", entry.getKey().tenant())
                                                .put("service", entry.getKey().name())));
        return json;
    }
}
