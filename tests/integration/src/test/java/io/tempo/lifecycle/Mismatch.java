package io.tempo.lifecycle;

/** A result differs from the expected one. The message begins with the name of the check. */
final class Mismatch extends AssertionError {

    private static final long serialVersionUID = 1;

    private Mismatch(String message) {
        super(message);
    }

    @SuppressWarnings("AnnotateFormatMethod") // the annotation's library is not a dependency
    static void require(boolean holds, String check, String format, Object... arguments) {
        if (!holds) {
            throw new Mismatch(check + ": " + format.formatted(arguments));
        }
    }
}
