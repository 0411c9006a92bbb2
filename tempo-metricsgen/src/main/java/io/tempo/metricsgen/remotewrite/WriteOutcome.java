package io.tempo.metricsgen.remotewrite;

import java.time.Duration;

/** The outcome of one attempt to send a request. */
sealed interface WriteOutcome {

    /** The receiver accepted the request. */
    record Accepted() implements WriteOutcome {}

    /**
     * The receiver rejected the request permanently.
     *
     * @param reason one line, including the receiver's message
     */
    record Refused(String reason) implements WriteOutcome {}

    /**
     * The request failed and can be retried.
     *
     * @param reason one line
     * @param pause the delay that the receiver asked for; zero if none
     */
    record Unavailable(String reason, Duration pause) implements WriteOutcome {}
}
