package io.tempo.querier.job;

import java.util.List;

/** All that the result of a task depends on, besides its data and its time window. Immutable. */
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
