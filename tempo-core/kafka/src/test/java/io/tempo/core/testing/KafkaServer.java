package io.tempo.core.testing;


import io.tempo.core.ingest.kafka.client.KafkaClients;
import org.apache.kafka.clients.admin.Admin;

import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/** A Kafka of one broker that can be killed, and started again with its address and data. */
public interface KafkaServer extends AutoCloseable {

    /** Where clients begin, without a login: host:port. */
    String address();

    /** Ends it as a crash would, and returns when it is gone. */
    void kill();

    /** Asks it to end, and returns when it has. */
    default void stop() {
        kill();
    }

    /** Starts it again after {@link #kill} or {@link #stop}, and returns when it is ready. */
    void start();

    @Override
    void close();

    /** Makes clients that reach it. */
    default KafkaClients clients() {
        return KafkaClients.REAL;
    }

    /** An admin client without a login. */
    default Admin admin() {
        return clients().admin(Map.of("bootstrap.servers", address()));
    }

    /** Asks until the broker answers; gives whether it did in time. */
    default boolean answers(long seconds, BooleanSupplier runs) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        try (Admin admin = admin()) {
            while (runs.getAsBoolean() && System.nanoTime() < deadline) {
                try {
                    if (!admin.describeCluster().nodes().get(1, TimeUnit.SECONDS).isEmpty()) {
                        return true;
                    }
                } catch (TimeoutException | ExecutionException e) {
                    // not yet
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }
}
