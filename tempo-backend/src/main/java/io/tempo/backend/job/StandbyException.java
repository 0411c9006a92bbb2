package io.tempo.backend.job;

import java.io.IOException;

/**
 * Thrown by a scheduler that has no jobs because it is a standby, while the lease's holder is
 * alive.
 */
public final class StandbyException extends IOException {

    /**
     * The message, which is also the description of the gRPC status by which workers recognize a
     * standby.
     */
    public static final String MESSAGE =
            "the backend-scheduler is a standby while another process renews the lease";

    public StandbyException() {
        super(MESSAGE);
    }
}
