package io.tempo.core.ingest.kafka.client;

import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Adapts a consumer's {@code request.timeout.ms} to the speed of its connections.
 *
 * <p>Kafka applies this timeout to the transfer of a whole response. A short one detects dead
 * connections early, but on a slow link it would abort every large fetch. So the timeout triples
 * when a response is still arriving after half of it, and is reset after ten minutes without a slow
 * response. Not thread-safe.
 */
final class AdaptiveRequestTimeout {

    private static final long SAMPLE_NANOS = Duration.ofMillis(500).toNanos();

    /** A consumer may receive nothing between polls, so longer gaps count only this much. */
    private static final long MAX_GAP_NANOS = Duration.ofSeconds(2).toNanos();

    private static final long RECOVERY_NANOS = Duration.ofMinutes(10).toNanos();
    private static final Duration MAX = Duration.ofMinutes(15);
    private static final int GROWTH = 3;

    private final Duration configured;
    private final Map<String, Connection> connections = new HashMap<>();
    private Duration current;
    private long sampledNanos;

    /** When the configured timeout was last seen to be too short. */
    private long slowNanos;

    /** The counters of one connection at the last sample. */
    private static final class Connection {
        double bytes;
        double responses;

        /** How long an incomplete response has been arriving; -1 if there is none. */
        long receivingNanos = -1;

        /** Returns for how long a response has been arriving if it has made progress, or else 0. */
        long sample(double newBytes, double newResponses, long gapNanos) {
            boolean progress = newBytes > bytes;
            if (newResponses > responses) {
                receivingNanos = -1;
            } else if (receivingNanos >= 0) {
                receivingNanos += gapNanos;
            } else if (progress) {
                receivingNanos = 0;
            }
            bytes = newBytes;
            responses = newResponses;
            return progress ? Math.max(0, receivingNanos) : 0;
        }
    }

    AdaptiveRequestTimeout(Duration configured, long nanos) {
        this.configured = configured;
        this.current = configured;
        this.sampledNanos = nanos;
    }

    Duration current() {
        return current;
    }

    /** The consumer was replaced, so its counters begin at zero. */
    void forgetConnections() {
        connections.clear();
    }

    /**
     * Looks at a consumer's metrics; call it after each poll.
     *
     * @param nanos the current {@link System#nanoTime}
     * @return whether {@link #current} has changed
     */
    boolean update(Map<MetricName, ? extends Metric> metrics, long nanos) {
        long gap = nanos - sampledNanos;
        if (gap < SAMPLE_NANOS) {
            return false;
        }
        sampledNanos = nanos;
        long receiving = longestTransfer(metrics, Math.min(gap, MAX_GAP_NANOS));
        if (receiving >= configured.toNanos() / 2) {
            slowNanos = nanos;
        }
        Duration before = current;
        if (receiving >= current.toNanos() / 2 && current.compareTo(MAX) < 0) {
            current = current.multipliedBy(GROWTH);
        } else if (nanos - slowNanos >= RECOVERY_NANOS) {
            current = configured;
        }
        return !current.equals(before);
    }

    private long longestTransfer(Map<MetricName, ? extends Metric> metrics, long gapNanos) {
        Map<String, Double> bytes = byConnection(metrics, "incoming-byte-total");
        Map<String, Double> responses = byConnection(metrics, "response-total");
        long longest = 0;
        for (Map.Entry<String, Double> received : bytes.entrySet()) {
            String node = received.getKey();
            long receiving =
                    connections
                            .computeIfAbsent(node, _ -> new Connection())
                            .sample(
                                    received.getValue(),
                                    responses.getOrDefault(node, 0.0),
                                    gapNanos);
            longest = Math.max(longest, receiving);
        }
        return longest;
    }

    private static Map<String, Double> byConnection(
            Map<MetricName, ? extends Metric> metrics, String name) {
        Map<String, Double> values = new HashMap<>();
        metrics.forEach((id, metric) -> {
            if (id.name().equals(name) && id.group().equals("consumer-node-metrics")) {
                values.put(id.tags().get("node-id"), (Double) metric.metricValue());
            }
        });
        return values;
    }
}
