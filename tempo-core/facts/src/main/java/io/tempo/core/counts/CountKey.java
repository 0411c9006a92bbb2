package io.tempo.core.counts;

import com.google.common.hash.Hashing;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;

import java.nio.charset.StandardCharsets;

/**
 * A group of traces, requests, errors or spans that are counted together, such as the failed spans
 * of one operation.
 *
 * @param service the full name of the service. Like {@code operation}, it is "" for traces and
 *     requests
 * @param error for a {@link Kind#ERROR}, a hash of all that identifies the error except its
 *     message; otherwise 0
 * @param message for a {@link Kind#ERROR}, a hash of its message, with placeholders for ids and
 *     numbers; otherwise 0
 * @param variant for a {@link Kind#REQUEST}, the flags {@link #ROOTLESS} and {@link #UNSURE}
 * @param adjustedCount the sampling weight: 10 if only one in ten was stored or read, and 1 without
 *     sampling
 */
public record CountKey(
        Kind kind,
        String service,
        String operation,
        TraceOutcome outcome,
        long error,
        long message,
        int variant,
        double adjustedCount) {
    /**
     * The name under which further operations are counted together once a {@link CountTable} or a
     * report has too many different ones.
     */
    public static final String OTHER_OPERATIONS = "(other operations)";

    /** The operation name under which all database calls of a service are counted. */
    public static final String DATABASES = "(databases)";

    /**
     * The flag in {@link #variant} for requests whose root is missing, so that their topmost span
     * is counted instead.
     */
    public static final int ROOTLESS = 1;

    /**
     * The flag in {@link #variant} for requests whose outcome is a guess, because their spans lie
     * in several blocks and were not read together.
     */
    public static final int UNSURE = 2;

    /**
     * The kind of thing that is counted. The order of the constants is part of the stored format.
     */
    public enum Kind {
        /**
         * Traces. In the counts that blocks store, a trace counts once for each block that has
         * spans of it.
         */
        TRACE,
        /** Requests, by their duration and their outcome. */
        REQUEST,
        /** Traces with an error, by the error's {@link ErrorKey}. */
        ERROR,
        /**
         * The spans at which work enters a service: roots, server spans and consumer spans. They
         * are grouped by operation and by whether they failed.
         */
        ENTRY,
        /**
         * All spans that are not counted as an {@link #ENTRY}, such as client spans. They are
         * grouped by operation and by whether they failed.
         */
        INNER
    }

    /** Returns a group of traces or of requests, which has no service and no operation. */
    public static CountKey of(Kind kind, TraceOutcome outcome, int variant, double adjustedCount) {
        return new CountKey(kind, "", "", outcome, 0, 0, variant, adjustedCount);
    }

    /** Returns the group of the traces that have the given error, whatever their outcome. */
    public static CountKey of(ErrorKey key) {
        return new CountKey(
                Kind.ERROR,
                key.service(),
                key.operation(),
                TraceOutcome.FAILED,
                hash(key.withOtherMessages().id()),
                hash(key.message()),
                0,
                1);
    }

    private static long hash(String text) {
        return Hashing.farmHashFingerprint64().hashString(text, StandardCharsets.UTF_8).asLong();
    }

    CountKey withAnyMessage() {
        return new CountKey(kind, service, operation, outcome, error, 0, variant, adjustedCount);
    }

    CountKey withAnyOperation(String ofService) {
        // Round the sampling weight to four significant bits. A sampler may give each trace its own
        // rate, and each trace would then be counted in a group of its own.
        double rounded =
                Math.scalb(
                        Math.rint(Math.scalb(adjustedCount, 3 - Math.getExponent(adjustedCount))),
                        Math.getExponent(adjustedCount) - 3);
        return new CountKey(
                kind,
                ofService,
                operation.isEmpty() ? "" : OTHER_OPERATIONS,
                outcome,
                0,
                0,
                variant,
                rounded);
    }
}
