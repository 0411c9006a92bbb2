package io.tempo.querier.job;

import java.util.List;

/**
 * Identifies a task in the result cache. It has everything that the result depends on, except the
 * data and the time range. Immutable.
 */
public record TaskKey(List<?> parts) {

    /** Creates a key of immutable values that compare by {@code equals}. */
    public static TaskKey of(Object... parts) {
        return new TaskKey(List.of(parts));
    }

    @Override
    public String toString() {
        return parts.toString();
    }
}
