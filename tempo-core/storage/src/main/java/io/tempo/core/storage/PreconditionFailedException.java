package io.tempo.core.storage;

import java.io.IOException;

/**
 * Thrown if a conditional write is refused, because the object does not have the expected version.
 */
public final class PreconditionFailedException extends IOException {

    private static final long serialVersionUID = 1L;

    public PreconditionFailedException(String key) {
        super(key + " was modified concurrently");
    }
}
