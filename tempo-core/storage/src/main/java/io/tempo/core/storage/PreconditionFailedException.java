package io.tempo.core.storage;

import java.io.IOException;

/** A conditional write was refused, because the object does not have the expected version. */
public final class PreconditionFailedException extends IOException {

    private static final long serialVersionUID = 1L;

    public PreconditionFailedException(String key) {
        super(key + " was modified concurrently");
    }
}
