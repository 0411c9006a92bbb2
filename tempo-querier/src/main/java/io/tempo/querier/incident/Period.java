package io.tempo.querier.incident;

/**
 * Some steps of a series that differ from those before them.
 *
 * @param from the first step
 * @param to the one after the last
 * @param isOpen whether the steps after it are too few to say that it has ended
 * @param quietFrom the first step of the undisturbed time before it
 * @param score in standard deviations
 */
record Period(int from, int to, boolean isOpen, int quietFrom, double score) {

    /** Whether both share a step, and begin and end at about the same steps. */
    boolean resembles(Period other) {
        int tolerance = 1 + Math.min(to - from, other.to - other.from) / 5;
        return overlaps(other)
                && Math.abs(from - other.from) <= tolerance
                && ((isOpen && other.isOpen) || Math.abs(to - other.to) <= tolerance);
    }

    boolean overlaps(Period other) {
        return from < other.to && other.from < to;
    }
}
