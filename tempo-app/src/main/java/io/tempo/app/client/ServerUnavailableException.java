package io.tempo.app.client;

import io.tempo.app.terminal.CommandFailedException;

/** A request failed that may succeed later: the server is away, overloaded or not ready. */
public final class ServerUnavailableException extends CommandFailedException {

    private static final long serialVersionUID = 1;

    ServerUnavailableException(String message) {
        super(message);
    }
}
