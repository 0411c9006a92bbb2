package io.tempo.metricsgen.processor;

/**
 * A tenant's span totals since its processors were created.
 *
 * @param outsideSlack skipped because they ended too long ago, or in the future
 * @param filtered excluded from span metrics by a filter policy
 * @param invalid excluded from span metrics because a label is not UTF-8
 * @param sanitized counted under a name without ids, or would be outside a dry run
 * @param edges the totals of the service graph
 */
public record ProcessedSpanCounts(
        long received,
        long receivedBytes,
        long outsideSlack,
        long filtered,
        long invalid,
        long sanitized,
        EdgeCounts edges) {

    /** All totals at zero. */
    public static final ProcessedSpanCounts NONE =
            new ProcessedSpanCounts(0, 0, 0, 0, 0, 0, EdgeCounts.NONE);
}
