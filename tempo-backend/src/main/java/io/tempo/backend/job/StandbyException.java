package io.tempo.backend.job;

import java.io.IOException;

/**
 * A scheduler has no jobs because it is a standby, and it sees that the lease's holder is alive.
 */
public final class StandbyException extends IOException {

    /** Also the description of the gRPC status, by which workers recognize the case. */
    public static final String MESSAGE =
            "the backend-scheduler is a standby while another process renews the lease";

    public StandbyException() {
        super(MESSAGE);
    }
}
