package io.tempo.core.otlp;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.otlp.SpanRejection.Reason;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Applies {@code ingestion.creation_grace_period} to the spans of a request. Thread-safe. */
public final class SpanTimeCheck {

    private SpanTimeCheck() {}

    /**
     * The batch without the spans that start or end after a time, or that end before they start.
     * They are among the rejections of the result, which is the same batch if there are none.
     */
    public static SpanBatch apply(SpanBatch batch, Instant latest) {
        long latestNanos = latest.getEpochSecond() * 1_000_000_000L + latest.getNano();
        List<SpanRejection> rejections = new ArrayList<>();
        int[] kept = new int[batch.spanCount];
        int count = 0;
        for (int s = 0; s < batch.spanCount; s++) {
            long start = 0;
            long end = 0;
            WireCursor field =
                    new WireCursor(
                            batch.body,
                            batch.spanOffset[s],
                            batch.spanOffset[s] + batch.spanLength[s]);
            while (field.next()) {
                start =
                        field.field() == Span.START_TIME_UNIX_NANO_FIELD_NUMBER
                                ? field.fixed64()
                                : start;
                end = field.field() == Span.END_TIME_UNIX_NANO_FIELD_NUMBER ? field.fixed64() : end;
            }
            if (Long.compareUnsigned(start, latestNanos) > 0
                    || Long.compareUnsigned(end, latestNanos) > 0) {
                rejections.add(
                        rejection(
                                Reason.TOO_FAR_IN_FUTURE,
                                batch,
                                s,
                                "starts or ends after " + latest));
            } else if (end < start) {
                rejections.add(
                        rejection(Reason.INVALID_DURATION, batch, s, "ends before it starts"));
            } else {
                kept[count++] = s;
            }
        }
        if (rejections.isEmpty()) {
            return batch;
        }
        SpanBatch rest = batch.select(Arrays.copyOf(kept, count));
        batch.rejections().forEach(rest::addRejection);
        rejections.forEach(rest::addRejection);
        return rest;
    }

    /** Whether a rejection comes from this check. */
    public static boolean hasCaused(SpanRejection rejection) {
        return rejection.reason() == Reason.TOO_FAR_IN_FUTURE
                || rejection.reason() == Reason.INVALID_DURATION;
    }

    private static SpanRejection rejection(
            Reason reason, SpanBatch batch, int span, String problem) {
        return new SpanRejection(
                reason,
                1,
                "a span of trace "
                        + batch.traceId(span).toHex()
                        + " "
                        + problem
                        + " (ingestion.creation_grace_period)");
    }
}
