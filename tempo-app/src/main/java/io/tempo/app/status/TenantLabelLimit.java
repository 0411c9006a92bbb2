package io.tempo.app.status;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.config.MeterFilterReply;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Limits the cardinality of the tenant label in the metrics of all components. Counters and
 * histograms of further tenants are added up under {@value #OVERFLOW}, so sums over all tenants
 * stay correct. Gauges cannot be added up, so the limit applies to each gauge separately, and a
 * removed gauge frees its tenant's place. Thread-safe.
 */
public final class TenantLabelLimit implements MeterFilter {

    static final String OVERFLOW = "__overflow__";

    private static final Logger LOG = LoggerFactory.getLogger(TenantLabelLimit.class);

    /** Tempo's metrics name the tenant by one of these labels. */
    private static final List<String> LABELS = List.of("tenant", "user");

    private final int limit;
    private final Set<String> labelled = new HashSet<>();

    /** For the name of each gauge, its tenants, once for each of their series. */
    private final Map<String, Multiset<String>> gauges = new HashMap<>();

    private boolean warned;

    private TenantLabelLimit(int limit) {
        this.limit = limit;
    }

    /** Installs the limit in a registry that has no meters yet. */
    public static void install(MeterRegistry registry, int limit) {
        TenantLabelLimit filter = new TenantLabelLimit(limit);
        registry.config()
                .meterFilter(filter)
                .onMeterAdded(meter -> filter.count(meter.getId(), Multiset::add))
                .onMeterRemoved(meter -> filter.count(meter.getId(), Multiset::remove));
    }

    private synchronized void count(Meter.Id id, BiConsumer<Multiset<String>, String> change) {
        if (id.getType() == Meter.Type.GAUGE) {
            LABELS.stream()
                    .map(id::getTag)
                    .filter(Objects::nonNull)
                    .forEach(tenant -> change.accept(tenantsOf(id), tenant));
        }
    }

    private Multiset<String> tenantsOf(Meter.Id gauge) {
        return gauges.computeIfAbsent(gauge.getName(), _ -> HashMultiset.create());
    }

    /**
     * Returns how many tenants get their own meters with this heap. A tenant has up to 70 meters,
     * which take about 40 kB.
     */
    public static int forHeap(long heapBytes) {
        return Math.clamp(heapBytes >> 20, 100, Integer.MAX_VALUE);
    }

    @Override
    public Meter.Id map(Meter.Id id) {
        for (String label : LABELS) {
            String tenant = id.getTag(label);
            if (tenant != null && !admit(id, tenant)) {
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

    private synchronized boolean admit(Meter.Id id, String tenant) {
        boolean gauge = id.getType() == Meter.Type.GAUGE;
        Set<String> admitted = gauge ? tenantsOf(id).elementSet() : labelled;
        if (admitted.size() < limit || admitted.contains(tenant)) {
            if (!gauge) {
                labelled.add(tenant);
            }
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
