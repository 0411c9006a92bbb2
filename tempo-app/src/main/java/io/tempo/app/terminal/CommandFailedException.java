package io.tempo.app.terminal;

/** A command has failed; the message is one line for the user. */
public final class CommandFailedException extends Exception {

    private static final long serialVersionUID = 1;

    public CommandFailedException(String message) {
        super(message);
    }

    public CommandFailedException(String message, Throwable cause) {
        super(message, cause);
    }
}
