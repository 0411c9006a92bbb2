package io.tempo.core.ingest.kafka;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Decides from the outcomes of requests whether a process is cut off from Kafka, and logs changes.
 * Kafka's consumer never reports that. One failure does not suffice, since it also follows the loss
 * of one broker or a pause of this process. Thread-safe.
 */
final class BrokerConnectivity {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerConnectivity.class);

    /** The time from the first to the last of consecutive failures. */
    private static final Duration TOLERATED = Duration.ofSeconds(10);

    private final String address;
    private final LongSupplier nanoTime;
    private boolean failing;
    private long firstFailureNanos;
    private volatile Optional<String> problem = Optional.empty();

    BrokerConnectivity(String address, LongSupplier nanoTime) {
        this.address = address;
        this.nanoTime = nanoTime;
    }

    /** Records that a broker has responded, even if only with an error. */
    synchronized void responded() {
        failing = false;
        if (problem.isPresent()) {
            problem = Optional.empty();
            LOG.info("Kafka at {} is reachable again", address);
        }
    }

    /** Records that a request that any broker could answer has reached none. */
    synchronized void failed(String reason) {
        long now = nanoTime.getAsLong();
        if (!failing) {
            failing = true;
            firstFailureNanos = now;
        } else if (problem.isEmpty() && now - firstFailureNanos >= TOLERATED.toNanos()) {
            problem = Optional.of(reason);
            LOG.warn("lost contact with Kafka at {}: {}; retrying", address, reason);
        }
    }

    /** Why no broker is reachable; empty if one is, as far as is known. */
    Optional<String> problem() {
        return problem;
    }
}
