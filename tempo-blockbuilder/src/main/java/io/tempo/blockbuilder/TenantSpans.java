package io.tempo.blockbuilder;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.ingest.LiveTraces;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.SpanBatch;

/**
 * The spans of one tenant in a section. Which of them are left out because their trace is too large
 * follows from the records alone: all bytes of a trace count, also those left out, and with the
 * record that takes it above the limit the rest of the trace is left out. Not thread-safe.
 *
 * <p>Cost per span: that of its columns; with a limit, one look-up of its trace more.
 */
final class TenantSpans {

    private final TenantId tenant;
    private final BlockPolicy policy;
    private final SpanColumnsBuilder builder = new SpanColumnsBuilder();
    private final OtlpColumnAppender appender;

    private final LiveTraces traces = new LiveTraces();
    private boolean hasRepeats;
    private long tooLarge;
    private String tooLargeExample;
    private long firstMillis = Long.MAX_VALUE;
    private long lastMillis = Long.MIN_VALUE;

    TenantSpans(TenantId tenant, BlockPolicy policy) {
        this.tenant = tenant;
        this.policy = policy;
        this.appender = new OtlpColumnAppender(builder, policy.maxAttributeBytes());
    }

    TenantId tenant() {
        return tenant;
    }

    BlockPolicy policy() {
        return policy;
    }

    /** Adds the spans of a record. */
    void add(SpanBatch batch, long timestampMillis) {
        if (batch.spanCount() == 0) {
            return;
        }
        firstMillis = Math.min(firstMillis, timestampMillis);
        lastMillis = Math.max(lastMillis, timestampMillis);
        if (policy.maxBytesPerTrace() <= 0) {
            appender.appendAll(batch);
            return;
        }
        LiveTraces.Admission admission =
                traces.admit(batch, timestampMillis, policy.maxBytesPerTrace());
        if (tooLarge == 0 && admission.refused > 0) {
            tooLargeExample = batch.traceId(admission.tooLargeExample).toString();
        }
        tooLarge += admission.refused;
        appender.appendAllBut(admission.marked(batch), admission.refusedSpans, admission.refused);
    }

    /** Notes a record that was skipped as a repeat. */
    void repeated() {
        hasRepeats = true;
    }

    boolean hasRepeats() {
        return hasRepeats;
    }

    /** All that was added. */
    SpanColumns columns() {
        return builder.columns();
    }

    int spanCount() {
        return builder.spanCount();
    }

    /** Heap bytes of the columns. */
    long memoryBytes() {
        return builder.memoryBytes();
    }

    /** Spans that were left out since their traces are too large. */
    long tooLarge() {
        return tooLarge;
    }

    /** The id of a trace of which spans were left out; null if there is none. */
    String tooLargeExample() {
        return tooLargeExample;
    }

    /** The least timestamp of a record with spans; unix milliseconds. */
    long firstMillis() {
        return firstMillis;
    }

    /** The greatest timestamp of a record with spans; unix milliseconds. */
    long lastMillis() {
        return lastMillis;
    }
}
