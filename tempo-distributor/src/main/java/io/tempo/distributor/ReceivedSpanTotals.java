package io.tempo.distributor;

import java.util.Map;

/**
 * The counts of the spans that a distributor has received since its start, by tenant and service.
 * Immutable.
 *
 * @param spans the spans of all services, including evicted services and refused spans
 * @param tenants the counts by tenant ID, including each tenant's evicted services
 */
public record ReceivedSpanTotals(
        long spans, long refusedSpans, Map<String, Tenant> tenants, Map<Service, Counts> services) {

    public static final ReceivedSpanTotals NONE = new ReceivedSpanTotals(0, 0, Map.of(), Map.of());

    /**
     * The counts of a tenant.
     *
     * @param counts without bytes
     * @param reason of the last refusal, for users rather than senders; "" if there was none
     */
    public record Tenant(Counts counts, String reason) {}

    /** A service of a tenant. */
    public record Service(String tenant, String name) {}

    /**
     * The counts of a service; the bytes are those of its spans and resources in OTLP's protobuf.
     */
    public record Counts(long spans, long bytes, long refusedSpans) {

        public static final Counts ZERO = new Counts(0, 0, 0);

        /**
         * Returns the increase since earlier counts. A service that was evicted meanwhile has
         * restarted at zero.
         */
        public Counts since(Counts old) {
            return spans < old.spans || bytes < old.bytes || refusedSpans < old.refusedSpans
                    ? this
                    : new Counts(
                            spans - old.spans, bytes - old.bytes, refusedSpans - old.refusedSpans);
        }
    }
}
