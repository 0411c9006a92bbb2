package io.tempo.core.columns;

/**
 * Inclusive lower and upper bounds of a column's numbers. The bounds need not occur in the column.
 *
 * @param min included
 * @param max included; not less than {@code min}
 */
public record Bounds(long min, long max) {

    /** The smallest range that holds both. */
    public Bounds union(Bounds other) {
        return new Bounds(Math.min(min, other.min), Math.max(max, other.max));
    }

    /** Whether all of it lies in a range, both ends included. */
    public boolean isWithin(long from, long to) {
        return min >= from && max <= to;
    }
}
