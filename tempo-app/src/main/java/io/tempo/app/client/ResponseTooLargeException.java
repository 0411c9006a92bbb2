package io.tempo.app.client;

import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;

/** Thrown if a response would exceed a limit of the server, or the memory of this process. */
public final class ResponseTooLargeException extends CommandFailedException {

    private static final long serialVersionUID = 1;

    ResponseTooLargeException(String message) {
        super(message);
    }

    /**
     * Creates the exception for something, such as "the response", that does not fit into this
     * process's heap.
     */
    public static ResponseTooLargeException forHeap(String subject) {
        return new ResponseTooLargeException(
                "%s does not fit into the %s of memory of this command: ask for less, or run it with more, as in java -Xmx4g -jar tempo.jar"
                        .formatted(
                                subject, Quantity.binaryBytes(Runtime.getRuntime().maxMemory())));
    }
}
