package io.tempo.querier.diagnosis.incident;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.Locale;

/** The kinds of incident, by their symptom. */
public enum IncidentKind {
    /** More requests have an error than in the hour before. */
    ERRORS,
    /**
     * Most requests have failed for as far back as was read, so there is no healthy time to compare
     * with.
     */
    FAILING,
    /** Requests spend more time in a service, in a dependency or in a queue. */
    SLOWER,
    /** Requests take longer because they call a dependency more often. */
    MORE_CALLS,
    /**
     * A service, a message consumer or all services have suddenly stopped sending spans, or nearly
     * so.
     */
    FEWER_CALLS;

    /** Returns the name of this kind in API responses and alerts, such as {@code more_calls}. */
    @JsonValue
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
