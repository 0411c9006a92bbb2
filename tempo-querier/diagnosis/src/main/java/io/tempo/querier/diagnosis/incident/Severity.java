package io.tempo.querier.diagnosis.incident;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.Locale;

/** How urgently an incident needs attention. The constants are in order of increasing urgency. */
public enum Severity {
    /** The incident is brief, affects few requests, or is no worse than the day before. */
    MINOR,
    /** A sustained slowdown or silence, or most requests are refused. */
    WARNING,
    /** Requests fail. */
    CRITICAL;

    /** Returns the name in API responses, alerts and the configuration, such as {@code minor}. */
    @JsonValue
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    public boolean isAtLeast(Severity other) {
        return compareTo(other) >= 0;
    }
}
