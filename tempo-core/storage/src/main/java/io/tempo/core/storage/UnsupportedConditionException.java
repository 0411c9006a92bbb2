package io.tempo.core.storage;

import java.io.IOException;

/** Thrown if the store does not support conditional writes. */
public final class UnsupportedConditionException extends IOException {

    private static final long serialVersionUID = 1L;

    public UnsupportedConditionException(String message) {
        super(message);
    }

    public UnsupportedConditionException(String message, Throwable cause) {
        super(message, cause);
    }
}
