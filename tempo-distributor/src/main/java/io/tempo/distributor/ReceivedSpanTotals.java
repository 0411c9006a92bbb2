package io.tempo.distributor;

import java.util.Map;

/**
 * What a distributor has received since its start. Immutable.
 *
 * @param spans of all services, also of forgotten ones, and including refused spans
 * @param tenants by ID; each counts also its forgotten services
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

        /** The increase. A service that was forgotten meanwhile has begun at zero again. */
        public Counts since(Counts old) {
            return spans < old.spans || bytes < old.bytes || refusedSpans < old.refusedSpans
                    ? this
                    : new Counts(
                            spans - old.spans, bytes - old.bytes, refusedSpans - old.refusedSpans);
        }
    }
}
