package planted;

/** A planted bug does not show that its test works. The message says why. */
final class CheckFailedException extends Exception {
    private static final long serialVersionUID = 1;

    CheckFailedException(String message) {
        super(message);
    }
}
