package io.tempo.core.storage;

import java.io.IOException;

/** Thrown if this process lacks the permission or the encryption key for an object. */
public final class ForbiddenObjectException extends IOException {

    private static final long serialVersionUID = 1L;

    public ForbiddenObjectException(String message, Throwable cause) {
        super(message, cause);
    }
}
