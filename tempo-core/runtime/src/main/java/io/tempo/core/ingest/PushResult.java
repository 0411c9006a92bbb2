package io.tempo.core.ingest;

import java.util.BitSet;
import java.util.List;

/**
 * What became of a batch that was taken.
 *
 * @param refusals spans that a limit kept out, one entry a reason; empty if all are stored
 */
public record PushResult(List<Refusal> refusals) {

    /** All spans are stored. */
    public static final PushResult ALL_STORED = new PushResult(List.of());

    /** The reason of a refusal of all spans, because their tenant's id cannot be stored. */
    public static final String INVALID_TENANT = "invalid_tenant";

    public PushResult {
        refusals = List.copyOf(refusals);
    }

    /** Spans that were kept out, for whatever reason. */
    public int refusedSpans() {
        int sum = 0;
        for (Refusal refusal : refusals) {
            sum += refusal.spans();
        }
        return sum;
    }

    /** The same for a caller who knows the spans by other indexes, as those of a larger request. */
    public PushResult withoutIndexes() {
        return new PushResult(refusals.stream().map(r -> new Refusal(r.reason, r.spans, r.message)).toList());
    }

    /**
     * Spans that a limit kept out.
     *
     * @param reason the value of the label {@code reason} of {@code tempo_discarded_spans_total}
     * @param spans how many
     * @param message which limit, and what the first such span ran into
     * @param indexes which spans of the batch; empty if that is not known. Not to be changed.
     */
    public record Refusal(String reason, int spans, String message, BitSet indexes) {

        /** A refusal that does not say which spans it concerns. */
        public Refusal(String reason, int spans, String message) {
            this(reason, spans, message, new BitSet());
        }
    }
}
