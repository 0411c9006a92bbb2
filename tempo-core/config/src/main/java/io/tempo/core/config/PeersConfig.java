package io.tempo.core.config;

import java.time.Duration;

/**
 * Block {@code peers}: several {@code -target=all} processes that act as one server.
 *
 * @param logInterval between two writes of the log in the bucket
 * @param advertiseAddress host or host:port at which other instances reach the gRPC listener; "" to
 *     derive it from the listener
 * @param heartbeatTimeout an instance without a heartbeat for this long is considered missing
 */
public record PeersConfig(
        boolean enabled,
        Log log,
        Duration logInterval,
        String advertiseAddress,
        Duration heartbeatTimeout) {

    /** Where a replica keeps its write-ahead log. */
    public enum Log {
        /** The write-ahead log on the instance's disk. */
        LOCAL,
        /** The log is in the object store. */
        BUCKET
    }
}
