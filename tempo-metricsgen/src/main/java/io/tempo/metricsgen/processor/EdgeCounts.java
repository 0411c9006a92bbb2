package io.tempo.metricsgen.processor;

/**
 * Totals of the service graph processor.
 *
 * @param edges completed requests and messages
 * @param waiting spans that wait for their other half
 * @param mostWaiting the limit on waiting spans
 * @param filtered spans excluded by a filter policy
 * @param invalid edges skipped because a label is not UTF-8
 * @param nameless spans skipped because their resource has no {@code service.name}
 * @param dropped spans evicted early because too many were waiting
 * @param expiredClients client and producer spans that expired unmatched
 * @param expiredServers server and consumer spans that expired unmatched
 */
public record EdgeCounts(
        long edges,
        int waiting,
        int mostWaiting,
        long filtered,
        long invalid,
        long nameless,
        long dropped,
        long expiredClients,
        long expiredServers) {

    /** All totals at zero. */
    public static final EdgeCounts NONE = new EdgeCounts(0, 0, 0, 0, 0, 0, 0, 0, 0);
}
