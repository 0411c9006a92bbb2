package io.tempo.core.config.schema;

/**
 * A password, key or token. Never printed: {@code toString} masks it.
 *
 * @param value "" where none is set
 */
public record Secret(String value) {

    static final String MASK = "<secret>";

    /** Whether something is set. */
    public boolean isSet() {
        return !value.isEmpty();
    }

    @Override
    public String toString() {
        return value.isEmpty() ? "" : MASK;
    }
}
