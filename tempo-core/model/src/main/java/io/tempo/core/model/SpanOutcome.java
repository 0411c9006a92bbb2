package io.tempo.core.model;

import java.util.Locale;

/**
 * The values of TraceQL's {@code span:outcome}, which say how a span ended according to its status
 * and attributes.
 */
public enum SpanOutcome {
    /** The span has no sign of an error. */
    OK,
    /** The span has an error that is neither a refusal nor a cancellation. */
    FAILED,
    /** The span's response is HTTP 4xx, or an equivalent gRPC code. */
    REFUSED,
    /** The span's response says that the caller stopped waiting: HTTP 499, or gRPC's CANCELLED. */
    CANCELLED;

    /** The TraceQL condition for spans with any outcome but {@link #OK}. */
    public static final String ANY_ERROR = "span:outcome != \"ok\"";

    /** The value in queries and answers. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The TraceQL condition for spans with this outcome. */
    public String condition() {
        return "span:outcome = \"" + word() + '"';
    }

    /** The outcome of a request with two spans: failed, else refused, else cancelled, else ok. */
    public SpanOutcome worse(SpanOutcome other) {
        return this == OK || (other != OK && other.compareTo(this) < 0) ? other : this;
    }
}
