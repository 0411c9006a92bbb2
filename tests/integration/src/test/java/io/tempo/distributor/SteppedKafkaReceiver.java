package io.tempo.distributor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.producer.ProducerRecord;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The Kafka receiver of a multi-tenant distributor, which works only when a simulation tells it to,
 * in the caller's thread and on the clock of a stepped {@link SimulatedKafka}. A restart is a new
 * instance.
 */
public final class SteppedKafkaReceiver {

    /** The limit of a commit's metadata in production, in characters. */
    public static final int MAX_METADATA_LENGTH =
            KafkaReceiver.Environment.REAL.maxMetadataLength();

    private final SimulatedKafka kafka;
    private final String clientId;
    private final KafkaReceiver receiver;

    /**
     * A receiver that joins its group with its first steps.
     *
     * @param clients of {@code kafka}
     * @param clientId differs between receivers that run at the same time
     * @param keys of the receiver's block but {@code brokers} and {@code client_id}, as in {@code
     *     topic: otlp, initial_offset: earliest}
     * @param maxMetadataLength of a commit, in characters
     */
    public SteppedKafkaReceiver(
            SimulatedKafka kafka,
            KafkaClients clients,
            Distributor distributor,
            String clientId,
            String keys,
            int maxMetadataLength)
            throws IOException {
        this.kafka = kafka;
        this.clientId = clientId;
        Config config =
                ConfigLoader.fromYaml(
                        "distributor: {receivers: {kafka: {brokers: ['%s'], client_id: %s, %s}}}"
                                .formatted(kafka.address(), clientId, keys));
        ReceiverSpec.Kafka spec =
                (ReceiverSpec.Kafka) ReceiverSpec.all(config.distributor().receivers()).getFirst();
        receiver =
                new KafkaReceiver(
                        spec.key(),
                        spec.consumer(),
                        new KafkaTenants(
                                spec.key(),
                                spec.consumer(),
                                /* multitenancy= */ true,
                                /* requiresTokens= */ false),
                        new ReceiverEndpoint(
                                distributor,
                                spec,
                                "kafka",
                                spec.wire(),
                                new ThrottledRequestQueue(0)),
                        Runnable::run,
                        new KafkaReceiver.Environment(
                                clients, nanoClock(kafka), maxMetadataLength));
    }

    /** A distributor with the default configuration, whose rate limits follow Kafka's clock. */
    public static Distributor distributor(
            SimulatedKafka kafka,
            SpanSink sink,
            Function<TenantId, IngestionLimits> limits,
            MeterRegistry registry) {
        return new Distributor(
                sink,
                limits,
                ConfigLoader.fromYaml("distributor: {}").distributor(),
                registry,
                nanoClock(kafka));
    }

    private static LongSupplier nanoClock(SimulatedKafka kafka) {
        return () -> TimeUnit.MILLISECONDS.toNanos(kafka.clock().millis());
    }

    /**
     * A record as a Collector's Kafka exporter writes it, with an encoded OTLP request.
     *
     * @param tenant null for a record without the header
     */
    public static ProducerRecord<byte[], byte[]> record(
            String topic, int partition, TenantId tenant, byte[] request) {
        ProducerRecord<byte[], byte[]> record =
                new ProducerRecord<>(topic, partition, null, request);
        if (tenant != null) {
            record.headers().add("X-Scope-OrgID", tenant.value().getBytes(UTF_8));
        }
        return record;
    }

    /**
     * Polls once, stores what the limits allow, and commits. Kafka's clock advances by up to half a
     * second if there is no record, and by the timeouts and the backoff of a failure.
     */
    public void step() {
        kafka.advance(receiver.step());
    }

    /** Stops in order, and leaves the group. */
    public void stop() {
        receiver.close();
    }

    /** Stops as {@code kill -9} does: the group waits until the session has timed out. */
    public void kill() {
        kafka.kill(clientId);
    }
}
