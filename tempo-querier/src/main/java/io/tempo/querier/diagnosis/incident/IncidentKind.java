package io.tempo.querier.diagnosis.incident;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.Locale;

/** What went wrong in an incident. */
public enum IncidentKind {
    /** More requests have an error than in the baseline. */
    ERRORS,
    /** Most requests have failed for as far back as was read, so there is no baseline. */
    FAILING,
    /** Requests spend more time in a service, in a dependency or in a queue. */
    SLOWER,
    /** Requests take longer because they call a dependency more often. */
    MORE_CALLS,
    /** A service or a consumer is silent, or all services are. */
    FEWER_CALLS;

    /** Returns the name of this kind in answers and alerts, such as {@code more_calls}. */
    @JsonValue
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
