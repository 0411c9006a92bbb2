package io.tempo.app.process;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.config.MeterFilterReply;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Bounds the meters of all components by the number of tenants that get a label of their own.
 * Counters and histograms of later tenants are added up under {@value #OVERFLOW}, so sums over all
 * tenants stay right. Their gauges are left out, because one gauge cannot follow several values.
 * Thread-safe.
 */
final class TenantLabelLimit implements MeterFilter {

    static final String OVERFLOW = "__overflow__";

    private static final Logger LOG = LoggerFactory.getLogger(TenantLabelLimit.class);

    /** Tempo's metrics name the tenant by one of these labels. */
    private static final List<String> LABELS = List.of("tenant", "user");

    private final int limit;
    private final Set<String> labelled = new HashSet<>();
    private boolean warned;

    TenantLabelLimit(int limit) {
        this.limit = limit;
    }

    /** Tenants that get meters of their own: up to 70 each, which take about 40 kB. */
    static int forHeap(long heapBytes) {
        return Math.clamp(heapBytes >> 20, 100, Integer.MAX_VALUE);
    }

    @Override
    public Meter.Id map(Meter.Id id) {
        for (String label : LABELS) {
            String tenant = id.getTag(label);
            if (tenant != null && !admit(tenant)) {
                return id.withTag(Tag.of(label, OVERFLOW));
            }
        }
        return id;
    }

    @Override
    public MeterFilterReply accept(Meter.Id id) {
        boolean overflows = LABELS.stream().map(id::getTag).anyMatch(OVERFLOW::equals);
        return overflows && id.getType() == Meter.Type.GAUGE
                ? MeterFilterReply.DENY
                : MeterFilterReply.NEUTRAL;
    }

    private synchronized boolean admit(String tenant) {
        if (labelled.size() < limit) {
            labelled.add(tenant);
        }
        if (labelled.contains(tenant)) {
            return true;
        }
        if (!warned) {
            warned = true;
            LOG.warn(
                    "/metrics has labels for {} tenants, one for each MiB of heap. Further tenants"
                            + " are counted together as {}, without gauges",
                    limit,
                    OVERFLOW);
        }
        return false;
    }
}
