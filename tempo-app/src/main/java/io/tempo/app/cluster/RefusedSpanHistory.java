package io.tempo.app.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;

import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.TenantRefusal;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Remembers the last period in which each tenant's spans were refused, to show it to that tenant's
 * users. Thread-safe.
 */
public final class RefusedSpanHistory {

    private static final int MAX_TENANTS = 2000;
    private static final Duration RETENTION = Duration.ofDays(1);

    /** Refusals with a longer pause between them begin a new period. */
    private static final Duration MAX_GAP = Duration.ofMinutes(5);

    private record Period(TenantRefusal refusal, Instant since, Instant until) {

        /**
         * Extends this period. It keeps the highest rate, since the last report covers only the end
         * of the refusals.
         */
        Period extendedBy(Period next) {
            if (next.until.isAfter(until.plus(MAX_GAP))) {
                return next;
            }
            boolean isPeak =
                    refusal.getReason().equals(next.refusal.getReason())
                            && refusal.getBytesPerSecond() > next.refusal.getBytesPerSecond();
            return new Period(isPeak ? refusal : next.refusal, since, next.until);
        }
    }

    private final InstantSource clock;
    private final Cache<String, Period> periods =
            Caffeine.newBuilder().maximumSize(MAX_TENANTS).executor(Runnable::run).build();

    public RefusedSpanHistory(InstantSource clock) {
        this.clock = clock;
    }

    /** Notes the refusals in a report that has just arrived. */
    public void add(InstanceReport report) {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        for (TenantRefusal refusal : report.getRefusalsList()) {
            // The first refusal was in the interval before its report.
            Period first = new Period(refusal, now.minus(StatusReportBuilder.INTERVAL), now);
            periods.asMap().merge(refusal.getTenant(), first, Period::extendedBy);
        }
    }

    /** The response of {@code /api/status/refusals}, which has only these tenants. */
    public ObjectNode of(List<TenantId> tenants) {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        ArrayNode rows = json.putArray("refusals");
        for (Period period : periods(tenants).toList()) {
            ObjectNode row =
                    rows.addObject()
                            .put("tenant", period.refusal.getTenant())
                            .put("since", period.since.toString())
                            .put("until", period.until.toString())
                            .put("reason", period.refusal.getReason());
            if (period.refusal.getBytesPerSecond() > 0) {
                row.put("service", period.refusal.getService())
                        .put("bytesPerSecond", Math.round(period.refusal.getBytesPerSecond()));
            }
        }
        return json;
    }

    /**
     * Returns when spans of one of these tenants were last refused; empty if {@link #of} lists no
     * refusal.
     */
    public Optional<Instant> last(List<TenantId> tenants) {
        return periods(tenants).map(Period::until).max(Comparator.naturalOrder());
    }

    private Stream<Period> periods(List<TenantId> tenants) {
        return tenants.stream()
                .map(tenant -> periods.getIfPresent(tenant.value()))
                .filter(period ->
                        period != null && !clock.instant().isAfter(period.until.plus(RETENTION)));
    }
}
