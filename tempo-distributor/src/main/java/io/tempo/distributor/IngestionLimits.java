package io.tempo.distributor;

import java.time.Duration;

/**
 * What a tenant may send.
 *
 * @param rateBytes bytes a second
 * @param burstBytes most bytes at once
 * @param retryInfo whether a refusal tells the client when to try again
 * @param maxAttributeBytes longer attribute keys and string values are truncated; 0 for no limit
 * @param sharedBy distributors that divide the rate equally, at least 1; each has the whole burst
 * @param creationGracePeriod how far in the future a span may start or end; zero for no check of its times
 */
public record IngestionLimits(
        long rateBytes, long burstBytes, boolean retryInfo, int maxAttributeBytes, int sharedBy,
        Duration creationGracePeriod) {

    /** Limits without a check of the spans' times. */
    public IngestionLimits(long rateBytes, long burstBytes, boolean retryInfo, int maxAttributeBytes, int sharedBy) {
        this(rateBytes, burstBytes, retryInfo, maxAttributeBytes, sharedBy, Duration.ZERO);
    }

    /** The bytes a second that this distributor allows. */
    long ownRateBytes() {
        return Math.ceilDiv(rateBytes, sharedBy);
    }

    /** The separate limit of log records, so that they cannot use up that of spans. */
    IngestionLimits ofLogRecords() {
        return new IngestionLimits(
                Math.ceilDiv(rateBytes, 4), Math.ceilDiv(burstBytes, 4), retryInfo, maxAttributeBytes, sharedBy);
    }
}
