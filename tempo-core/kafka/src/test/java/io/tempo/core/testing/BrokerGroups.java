package io.tempo.core.testing;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;

/**
 * Checks whether a killed broker has reloaded its consumer groups.
 *
 * <p>Such a broker starts to load them as the former leader, loses the leadership, and is elected
 * again. On a slow machine Kafka 4.3 then takes the failure of the first load for that of the
 * second, and serves no group until its next start.
 */
final class BrokerGroups {

    private static final String LOAD_FAILED = "Failed to load metadata from __consumer_offsets";

    private static final int ASKING_MILLIS = 10_000;

    private BrokerGroups() {}

    /**
     * Waits until groups are served, or are not although their load has ended with a failure.
     *
     * @param log the broker's output
     * @return whether they are served
     */
    static boolean await(KafkaServer broker, Path log) {
        try (Admin admin = broker.admin()) {
            return Eventually.value(
                    "the broker has loaded its groups",
                    () -> areServed(admin),
                    served -> served || hasFailed(log));
        }
    }

    private static boolean areServed(Admin admin) throws InterruptedException {
        try {
            admin.listConsumerGroupOffsets(
                            "any", new ListConsumerGroupOffsetsOptions().timeoutMs(ASKING_MILLIS))
                    .all()
                    .get();
            return true;
        } catch (ExecutionException e) {
            return false;
        }
    }

    private static boolean hasFailed(Path log) {
        try {
            return Files.readString(log, StandardCharsets.ISO_8859_1).contains(LOAD_FAILED);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
