package io.tempo.core.storage.azure;

import java.io.IOException;

/**
 * Thrown if the variables of Azure's workload identity are not set. A webhook sets them in the
 * server's pod, so a job that only verifies the configuration may lack them.
 */
public final class MissingWorkloadIdentityException extends IOException {

    private static final long serialVersionUID = 1;

    MissingWorkloadIdentityException(String message) {
        super(message);
    }
}
