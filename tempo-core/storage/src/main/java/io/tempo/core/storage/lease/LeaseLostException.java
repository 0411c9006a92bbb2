package io.tempo.core.storage.lease;

import java.io.IOException;

/** Thrown if this process no longer holds a {@link Lease}. */
public final class LeaseLostException extends IOException {

    private static final long serialVersionUID = 1L;

    public LeaseLostException(String message) {
        super(message);
    }
}
