package io.tempo.core.counts;

import com.google.common.hash.Hashing;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;

import java.nio.charset.StandardCharsets;

/**
 * Spans, requests or errors that are counted together.
 *
 * @param service the full name; "" where the kind has none, and likewise {@code operation}
 * @param error of an {@link Kind#ERROR}, a hash of its key without the message; else 0
 * @param message of an {@link Kind#ERROR}, a hash of its masked message; else 0
 * @param variant of a {@link Kind#REQUEST}, the sum of {@link #ROOTLESS} and {@link #UNSURE}
 * @param adjustedCount how many each one stands for, if others were dropped or not read; else 1
 */
public record Stratum(
        Kind kind,
        String service,
        String operation,
        Outcome outcome,
        long error,
        long message,
        int variant,
        double adjustedCount) {
    /** The operation of the strata that exceed the limit of a census. */
    public static final String OTHER_OPERATIONS = "(other operations)";

    /** The operation of all calls of a service to databases. */
    public static final String DATABASES = "(databases)";

    /** The variant of requests whose root is missing, so that their top span counts. */
    public static final int ROOTLESS = 1;

    /** The variant of requests whose outcome is a guess. */
    public static final int UNSURE = 2;

    /** What is counted. The order is part of the stored format. */
    public enum Kind {
        /** Traces. A block counts the parts that it has. */
        TRACE,
        /** Requests, by their duration and their outcome. */
        REQUEST,
        /** The traces in which an error began, by its key. */
        ERROR,
        /** Roots, server spans and consumer spans, by operation and their own outcome. */
        ENTRY,
        /** All other spans, by operation and their own outcome. */
        INNER
    }

    /** A stratum of traces or requests, which have no names. */
    public static Stratum of(Kind kind, Outcome outcome, int variant, double adjustedCount) {
        return new Stratum(kind, "", "", outcome, 0, 0, variant, adjustedCount);
    }

    /** The stratum of an error, whatever became of its requests. */
    public static Stratum of(ErrorKey key) {
        return new Stratum(
                Kind.ERROR,
                key.service(),
                key.operation(),
                Outcome.FAILED,
                hash(key.withOtherMessages().id()),
                hash(key.message()),
                0,
                1);
    }

    private static long hash(String text) {
        return Hashing.farmHashFingerprint64().hashString(text, StandardCharsets.UTF_8).asLong();
    }

    Stratum withAnyMessage() {
        return new Stratum(kind, service, operation, outcome, error, 0, variant, adjustedCount);
    }

    Stratum withAnyOperation(String ofService) {
        // A sampler may give each trace a threshold of its own.
        double rounded =
                Math.scalb(
                        Math.rint(Math.scalb(adjustedCount, 3 - Math.getExponent(adjustedCount))),
                        Math.getExponent(adjustedCount) - 3);
        return new Stratum(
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
