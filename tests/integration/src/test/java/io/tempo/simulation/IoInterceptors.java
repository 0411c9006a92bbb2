package io.tempo.simulation;

import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StoreConfig;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.Producer;
import org.slf4j.Logger;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Connects the product to the simulated bucket, Kafka and log. */
public final class IoInterceptors {

    /** The product keeps this in static fields, so it looks up the simulation for each client. */
    private static final KafkaClients KAFKA =
            new KafkaClients() {
                @Override
                public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
                    // A long tick stands for many polls, so it must not end a group membership.
                    Map<String, Object> patient = new HashMap<>(settings);
                    patient.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, Integer.MAX_VALUE);
                    return kafkaFor(settings).consumer(patient);
                }

                @Override
                public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
                    return kafkaFor(settings).producer(settings);
                }

                @Override
                public Admin admin(Map<String, Object> settings) {
                    return kafkaFor(settings).admin(settings);
                }
            };

    private IoInterceptors() {}

    private static KafkaClients kafkaFor(Map<String, Object> settings) {
        Simulation.active().current().connectsToKafkaAs(String.valueOf(settings.get("client.id")));
        return Simulation.active().kafka();
    }

    @Intercepts(value = "io.tempo.core.ingest.kafka.client.KafkaClients", member = "REAL")
    public static KafkaClients kafkaClients() {
        return KAFKA;
    }

    /** Yields instead of waiting, since a wait in the simulated Kafka would advance the time. */
    @Intercepts("org.apache.kafka.clients.consumer.Consumer")
    public static ConsumerRecords<?, ?> poll(Consumer<?, ?> consumer, Duration most) {
        Coroutine reader = Coroutine.current();
        reader.yieldFor(reader.takeProgress() ? Duration.ZERO : most);
        ConsumerRecords<?, ?> records = consumer.poll(Duration.ZERO);
        if (!records.isEmpty()) {
            reader.noteProgress();
        }
        return records;
    }

    /** A killed client would throw, and end the release of its process's resources. */
    @Intercepts("org.apache.kafka.clients.consumer.Consumer")
    public static void wakeup(Consumer<?, ?> consumer) {
        if (!Simulation.active().current().isDead()) {
            consumer.wakeup();
        }
    }

    @Intercepts("io.tempo.app.process.ObjectStores")
    public static ObjectStore open(
            StoreConfig config, LocalObjectStore.Guard guard, MeterRegistry metrics) {
        Simulation simulation = Simulation.active();
        try {
            return simulation
                    .current()
                    .withFaults(
                            config.kind() == StorageBackend.LOCAL
                                    ? new LocalObjectStore(config.local().path(), guard)
                                    : simulation.objects());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A file that was written during this step has not been stamped yet. */
    @Intercepts(
            value = "java.nio.file.attribute.BasicFileAttributes",
            in = "io.tempo.core.storage.LocalObjectStore")
    public static FileTime lastModifiedTime(BasicFileAttributes file) {
        return Disk.simulated(file.lastModifiedTime(), Simulation.active().currentClock());
    }

    @Intercepts("org.slf4j.LoggerFactory")
    public static Logger getLogger(Class<?> type) {
        return new SimulatedLogger(type.getSimpleName());
    }

    /** No request is in progress when a simulated process stops. */
    @Intercepts("com.linecorp.armeria.server.ServerBuilder")
    public static ServerBuilder gracefulShutdownTimeout(
            ServerBuilder server, Duration quiet, Duration most) {
        return server.gracefulShutdownTimeout(Duration.ZERO, Duration.ZERO);
    }

    @Intercepts("com.linecorp.armeria.server.ServerBuilder")
    public static ServerBuilder connectionDrainDuration(ServerBuilder server, Duration time) {
        return server.connectionDrainDuration(Duration.ZERO);
    }
}
