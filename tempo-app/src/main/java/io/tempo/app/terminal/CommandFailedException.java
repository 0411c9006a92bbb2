package io.tempo.app.terminal;

/** Thrown if a command fails; the message is one line for the user. */
public class CommandFailedException extends Exception {

    private static final long serialVersionUID = 1;

    private final int exitCode;

    public CommandFailedException(String message) {
        this(message, ExitCodes.FAILURE);
    }

    public CommandFailedException(String message, int exitCode) {
        super(message);
        this.exitCode = exitCode;
    }

    public CommandFailedException(String message, Throwable cause) {
        super(message, cause);
        this.exitCode = ExitCodes.FAILURE;
    }

    /** One of the {@link ExitCodes}. */
    public int exitCode() {
        return exitCode;
    }
}
