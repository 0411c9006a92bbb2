package io.tempo.core.census;

import com.google.common.hash.Hashing;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;

import java.nio.charset.StandardCharsets;

/**
 * Things that are counted together, and sampled apart from all others. They are alike in all that
 * one part of a trace shows, so a few of them tell what all are.
 *
 * @param service the full name; "" where the kind has none, and likewise {@code operation}
 * @param error of an {@link Kind#ERROR}, a hash of its key without the message; else 0
 * @param message of an {@link Kind#ERROR}, a hash of its masked message; else 0
 * @param variant tells apart what would have different figures on a page, see {@link CensusTaker}
 * @param adjustedCount how many each one stands for by its sampling threshold; 1 without one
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

    /** All parts of traces. */
    public static final Stratum TRACES = of(Kind.TRACE, "", "", Outcome.NO_ERRORS, 0, 1);

    /** What is counted. The order is part of the stored format. */
    public enum Kind {
        /** Parts of traces. Its members are a uniform sample. */
        TRACE,
        /** Roots, by their duration and the outcome of their part. It has no members. */
        REQUEST,
        /**
         * Likewise, and by service, the top spans that may be no request: their parent is missing,
         * or their part is {@link io.tempo.core.cause.Background}. The variant of the latter is 1.
         */
        DOUBTFUL,
        /** The parts in which an error began, by its key and the outcome of the part. */
        ERROR,
        /** Roots, server spans and consumer spans, by operation and their own outcome. */
        ENTRY,
        /** Likewise the other spans. It has no members. */
        INNER,
        /**
         * Spans whose parent is missing, by service and their own outcome. The variant of server
         * and consumer spans is 1.
         */
        ORPHAN,
        /**
         * Calls that no span answers, apart from those to databases. The operation is their target.
         */
        UNANSWERED
    }

    static Stratum of(
            Kind kind,
            String service,
            String operation,
            Outcome outcome,
            int variant,
            double adjustedCount) {
        return new Stratum(kind, service, operation, outcome, 0, 0, variant, adjustedCount);
    }

    static Stratum of(ErrorKey key, Outcome outcome, int variant, double adjustedCount) {
        return new Stratum(
                Kind.ERROR,
                key.service(),
                key.operation(),
                outcome,
                hash(key.withOtherMessages().id()),
                hash(key.message()),
                variant,
                adjustedCount);
    }

    private static long hash(String text) {
        return Hashing.farmHashFingerprint64().hashString(text, StandardCharsets.UTF_8).asLong();
    }

    /** Equal for the strata of one error key, whatever became of their requests. */
    public Stratum errorOnly() {
        return new Stratum(kind, service, operation, Outcome.NO_ERRORS, error, message, 0, 1);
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
