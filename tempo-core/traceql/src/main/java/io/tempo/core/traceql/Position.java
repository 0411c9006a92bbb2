package io.tempo.core.traceql;

/**
 * A place in the query text, counted in characters (code points).
 *
 * <p>All positions are equal to each other, on purpose: two trees are equal when they mean the
 * same, wherever their parts stood in the text.
 *
 * @param line line, from 1
 * @param column column, from 1
 * @param length of what stands there; 0 at the end of the text
 */
public record Position(int line, int column, int length) {

    /** Stands for a node that was not read from a text. */
    public static final Position NONE = new Position(0, 0, 0);

    @Override
    public boolean equals(Object other) {
        return other instanceof Position;
    }

    @Override
    public int hashCode() {
        return 0;
    }

    @Override
    public String toString() {
        return "line " + line + ", col " + column;
    }
}
