package io.tempo.app.client;

import io.tempo.app.terminal.CommandFailedException;

/** Thrown if a request may succeed later: the server is unreachable, overloaded or not ready. */
public final class ServerUnavailableException extends CommandFailedException {

    private static final long serialVersionUID = 1;

    ServerUnavailableException(String message) {
        super(message);
    }
}
