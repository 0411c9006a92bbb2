package io.tempo.core.storage;

import java.io.IOException;

/** The store has no conditional writes. */
public final class UnsupportedConditionException extends IOException {

    private static final long serialVersionUID = 1L;

    public UnsupportedConditionException(String message) {
        super(message);
    }

    public UnsupportedConditionException(String message, Throwable cause) {
        super(message, cause);
    }
}
