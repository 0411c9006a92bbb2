package io.tempo.metricsgen.remotewrite;

import java.time.Instant;
import java.util.Optional;

/**
 * The remote write status of one tenant and receiver.
 *
 * @param name the configured name, or the receiver's position in the list
 * @param url without a user and password
 * @param waitingSamples samples queued on disk
 * @param waitingSince the approximate timestamp of the oldest; empty if there are none
 * @param problem why the last request failed, with the receiver's message; "" if it succeeded
 */
public record ReceiverStatus(
        String name,
        String url,
        int waitingSamples,
        Optional<Instant> waitingSince,
        String problem) {}
