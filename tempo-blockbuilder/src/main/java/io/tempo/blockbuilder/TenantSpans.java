package io.tempo.blockbuilder;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.ingest.LiveTraces;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.SpanBatch;

import java.io.IOException;
import java.util.Optional;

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

    /** If present, it has the spans instead of the builder. */
    private final Optional<SpooledSpans> spooled;

    private final LiveTraces traces = new LiveTraces();
    private boolean hasRepeats;
    private long tooLarge;
    private String tooLargeExample;
    private long firstMillis = Long.MAX_VALUE;
    private long lastMillis = Long.MIN_VALUE;

    TenantSpans(TenantId tenant, BlockPolicy policy, Optional<SpoolFile> spool) {
        this.spooled = spool.map(SpooledSpans::new);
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
    void add(SpanBatch batch, long timestampMillis) throws IOException {
        if (batch.spanCount() == 0) {
            return;
        }
        firstMillis = Math.min(firstMillis, timestampMillis);
        lastMillis = Math.max(lastMillis, timestampMillis);
        if (policy.maxBytesPerTrace() <= 0) {
            addAllBut(batch, new int[0], 0);
            return;
        }
        LiveTraces.Admission admission =
                traces.admit(batch, timestampMillis, policy.maxBytesPerTrace());
        if (tooLarge == 0 && admission.refused > 0) {
            tooLargeExample = batch.traceId(admission.tooLargeExample).toString();
        }
        tooLarge += admission.refused;
        addAllBut(admission.marked(batch), admission.refusedSpans, admission.refused);
    }

    private void addAllBut(SpanBatch batch, int[] leftOut, int leftOutCount) throws IOException {
        if (spooled.isPresent()) {
            spooled.get().addAllBut(batch, leftOut, leftOutCount);
        } else {
            appender.appendAllBut(batch, leftOut, leftOutCount);
        }
    }

    /** Notes a record that was skipped as a repeat. */
    void repeated() {
        hasRepeats = true;
    }

    boolean hasRepeats() {
        return hasRepeats;
    }

    /** The number of ranges of trace IDs that are in memory one after the other. */
    int ranges() {
        return spooled.map(SpooledSpans::ranges).orElse(1);
    }

    /** The spans of a range, counted from 0 in the order of their IDs. */
    SpanColumns columns(int range) throws IOException {
        return spooled.isPresent() ? spooled.get().read(range, policy.maxAttributeBytes()) : builder.columns();
    }

    int spanCount() {
        return spooled.isPresent() ? spooled.get().spanCount() : builder.spanCount();
    }

    /** Heap bytes of the columns of a range. */
    long memoryBytes() {
        return spooled.map(SpooledSpans::memoryBytes).orElseGet(builder::memoryBytes);
    }

    /** Heap bytes of the distinct texts that are in memory now. */
    long textBytes() {
        return builder.textBytes();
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
