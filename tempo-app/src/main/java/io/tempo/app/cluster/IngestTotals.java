package io.tempo.app.cluster;

import com.google.common.base.Ascii;

import io.micrometer.core.instrument.Meter;
import io.tempo.app.clusterpb.ServiceRate;
import io.tempo.app.clusterpb.TenantRefusal;
import io.tempo.distributor.ReceivedSpanTotals;
import io.tempo.distributor.ReceivedSpanTotals.Counts;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A snapshot of the spans that a process has received, refused and discarded. Its methods compute
 * rates by comparing it with an earlier snapshot. Immutable.
 */
record IngestTotals(ReceivedSpanTotals totals, Map<Discard, Double> discarded) {

    static final IngestTotals NONE = new IngestTotals(ReceivedSpanTotals.NONE, Map.of());

    /** Refusals are reported only if they reach this share of the spans. */
    static final double REFUSED_SHARE = 0.01;

    private static final int MAX_REASON_LENGTH = 300;

    /** The labels of discarded spans. */
    record Discard(String tenant, String reason) {}

    static IngestTotals of(ReceivedSpanTotals totals, MeterValues meters) {
        Map<Discard, Double> discarded = new HashMap<>();
        for (Meter meter : meters.series("tempo_discarded_spans_total")) {
            discarded.put(
                    new Discard(
                            String.valueOf(meter.getId().getTag("tenant")),
                            meter.getId().getTag("reason")),
                    MeterValues.value(meter));
        }
        return new IngestTotals(totals, discarded);
    }

    boolean hasDiscardedSince(IngestTotals old) {
        return discarded.keySet().stream().anyMatch(labels -> discardedSince(old, labels) > 0);
    }

    private long discardedSince(IngestTotals old, Discard labels) {
        return Math.round(discarded.get(labels) - old.discarded.getOrDefault(labels, 0.0));
    }

    /** Returns the ingest rate of each service that has sent spans, most bytes first. */
    List<ServiceRate> ratesSince(IngestTotals old, double seconds) {
        if (old.totals.spans() == totals.spans()
                && old.totals.refusedSpans() == totals.refusedSpans()) {
            return List.of();
        }
        List<ServiceRate> rates = new ArrayList<>();
        totals.services()
                .forEach((service, counts) -> {
                    Counts added =
                            counts.since(old.totals.services().getOrDefault(service, Counts.ZERO));
                    if (!added.equals(Counts.ZERO)) {
                        rates.add(
                                ServiceRate.newBuilder()
                                        .setTenant(service.tenant())
                                        .setService(service.name())
                                        .setSpans(added.spans() / seconds)
                                        .setBytes(added.bytes() / seconds)
                                        .setRefusedSpans(added.refusedSpans() / seconds)
                                        .build());
                    }
                });
        rates.sort(Comparator.comparingDouble(ServiceRate::getBytes).reversed());
        return List.copyOf(rates);
    }

    /**
     * Returns one entry for each tenant that has lost spans, ordered by tenant.
     *
     * @param share the minimum share of a tenant's spans that must be refused, where that share is
     *     known
     */
    List<TenantRefusal> refusalsSince(IngestTotals old, double seconds, double share) {
        Map<String, TenantRefusal.Builder> byTenant = new TreeMap<>();
        // Live-stores and block-builders know only this metric.
        for (Discard labels : discarded.keySet()) {
            if (discardedSince(old, labels) > 0) {
                byTenant.put(
                        labels.tenant,
                        refusal(labels.tenant, "they were discarded as " + labels.reason));
            }
        }
        totals.tenants()
                .forEach((tenant, now) -> {
                    ReceivedSpanTotals.Tenant before = old.totals.tenants().get(tenant);
                    Counts added =
                            now.counts().since(before == null ? Counts.ZERO : before.counts());
                    if (added.refusedSpans() > share * added.spans()) {
                        byTenant.put(tenant, refusal(tenant, now.reason()));
                    } else if (share > 0) {
                        byTenant.remove(tenant);
                    }
                });
        if (!byTenant.isEmpty()) {
            for (ServiceRate rate : ratesSince(old, seconds).reversed()) {
                if (rate.getRefusedSpans() > 0 && byTenant.containsKey(rate.getTenant())) {
                    byTenant.get(rate.getTenant())
                            .setService(rate.getService())
                            .setBytesPerSecond(rate.getBytes());
                }
            }
        }
        return byTenant.values().stream().map(TenantRefusal.Builder::build).toList();
    }

    private static TenantRefusal.Builder refusal(String tenant, String reason) {
        return TenantRefusal.newBuilder()
                .setTenant(tenant)
                .setReason(Ascii.truncate(reason, MAX_REASON_LENGTH, "…"));
    }
}
