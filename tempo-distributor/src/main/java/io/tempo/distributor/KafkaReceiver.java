package io.tempo.distributor;

import com.google.common.util.concurrent.Uninterruptibles;

import io.grpc.Status;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.ingest.kafka.KafkaClientSettings;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.core.server.RequestException;
import io.tempo.core.tls.ClientTls;
import io.tempo.distributor.format.OtlpAssembler;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/**
 * Consumes topics whose records are messages of spans, as an OpenTelemetry Collector's Kafka
 * exporter writes them. Offsets are committed after the spans are stored, so delivery is at least
 * once. While the distributor refuses temporarily, consumption waits. A record that can never be
 * stored is skipped, counted and logged.
 */
final class KafkaReceiver implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(KafkaReceiver.class);

    private static final Duration POLL_TIME = Duration.ofMillis(500);
    private static final Duration BROKER_TIME = Duration.ofSeconds(5);
    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofMillis(100), Duration.ofSeconds(10));

    /** Small records are stored together, since each write waits for a disk or a broker. */
    private static final int REQUEST_BYTES = 1 << 20;

    private static final int FETCH_BYTES = 16 << 20;

    private final Map<String, Object> settings;
    private final List<String> topics;
    private final TenantId tenant;
    private final Inlet inlet;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Thread thread;
    private int failures;

    /**
     * Starts to consume; does not wait for the brokers.
     *
     * @throws IOException as {@link #settings}
     */
    KafkaReceiver(String key, KafkaReceiverConfig config, TenantId tenant, Inlet inlet)
            throws IOException {
        this.settings = settings(key, config);
        this.topics = config.effectiveTopics();
        this.tenant = tenant;
        this.inlet = inlet;
        thread = Thread.ofPlatform().name("kafka-receiver").daemon().start(this::run);
    }

    /**
     * The settings of the consumer.
     *
     * @param key of the receiver's block
     * @throws IOException or {@link IllegalArgumentException} naming a key whose value cannot be
     *     used
     */
    static Map<String, Object> settings(String key, KafkaReceiverConfig config) throws IOException {
        if (config.heartbeatInterval().compareTo(config.sessionTimeout()) >= 0) {
            throw new IOException(key + ".heartbeat_interval must be less than session_timeout");
        }
        Map<String, Object> settings =
                KafkaClientSettings.connection(config.brokers(), config.clientId(), BROKER_TIME);
        KafkaClientSettings.secure(settings, login(key, config.auth()), tls(key, config));
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, config.groupId());
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, config.initialOffset());
        settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
        settings.put(ConsumerConfig.CLIENT_RACK_CONFIG, config.rackId());
        settings.put(
                ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, (int) config.sessionTimeout().toMillis());
        settings.put(
                ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
                (int) config.heartbeatInterval().toMillis());
        settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        return settings;
    }

    private static Map<String, Object> login(String key, KafkaReceiverConfig.Auth auth) {
        String prefix = key + (auth.sasl().isPresent() ? ".auth.sasl." : ".auth.plain_text.");
        return auth.sasl()
                .or(auth::plainText)
                .map(
                        s ->
                                KafkaClientSettings.sasl(
                                        prefix, s.mechanism(), s.username(), s.password()))
                .orElse(Map.of());
    }

    private static Optional<ClientTls> tls(String key, KafkaReceiverConfig config)
            throws IOException {
        String block = key + (config.tls().isPresent() ? ".tls" : ".auth.tls");
        Optional<KafkaReceiverConfig.Tls> tls = config.tls().or(config.auth()::tls);
        return tls.isEmpty() || tls.get().insecure()
                ? Optional.empty()
                : Optional.of(ClientTls.of(block, tls.get()));
    }

    private void run() {
        do {
            try {
                Consumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings);
                try {
                    consume(consumer);
                } finally {
                    consumer.close(CloseOptions.timeout(BROKER_TIME));
                }
            } catch (RuntimeException e) {
                // A new consumer resumes at the committed offsets.
                log.warn(
                        "consuming spans from Kafka topics {} failed, will retry: {}",
                        topics,
                        e.toString());
            }
        } while (pause(++failures));
    }

    private void consume(Consumer<byte[], byte[]> consumer) {
        consumer.subscribe(topics);
        Set<TopicPartition> committed = Set.of();
        while (stop.getCount() > 0) {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIME);
            if (!store(records)) {
                return;
            }
            // A new partition is committed without records too: with initial_offset latest, a
            // restart would otherwise skip the records that came in between.
            Set<TopicPartition> assigned = consumer.assignment();
            if (!records.isEmpty() || !assigned.equals(committed)) {
                assigned.forEach(partition -> consumer.position(partition, BROKER_TIME));
                consumer.commitSync(BROKER_TIME);
                committed = Set.copyOf(assigned);
                failures = 0;
            }
        }
    }

    /** Returns false if the receiver was stopped before all records were stored. */
    private boolean store(ConsumerRecords<byte[], byte[]> records) {
        List<WireFormat.OtlpRequest> pending = new ArrayList<>();
        long bytes = 0;
        for (ConsumerRecord<byte[], byte[]> record : records) {
            byte[] value = record.value() == null ? new byte[0] : record.value();
            try {
                WireFormat.OtlpRequest request =
                        inlet.format().toOtlp(value, value.length, OtlpAssembler.Memory.UNLIMITED);
                // A malformed request must not be joined with sound ones.
                OtlpScanner.scan(request.bytes(), 0, request.length());
                pending.add(request);
                bytes += request.length();
            } catch (RequestException | OtlpException e) {
                inlet.refused(
                        "skipped offset %d of %s-%d: %s"
                                .formatted(
                                        record.offset(),
                                        record.topic(),
                                        record.partition(),
                                        e.getMessage()));
            }
            if (bytes >= REQUEST_BYTES) {
                if (!store(pending)) {
                    return false;
                }
                pending.clear();
                bytes = 0;
            }
        }
        return pending.isEmpty() || store(pending);
    }

    private boolean store(List<WireFormat.OtlpRequest> requests) {
        ProtoWriter joined = new ProtoWriter(0);
        requests.forEach(request -> joined.raw(request.bytes(), 0, request.length()));
        for (int attempt = 1; ; attempt++) {
            try {
                inlet.store(tenant, new WireFormat.OtlpRequest(joined.array(), joined.size()));
                return true;
            } catch (RequestException e) {
                if (e.code() == Status.Code.INVALID_ARGUMENT) {
                    // Counted and logged. Alone, each may fit the tenant's burst size.
                    return requests.size() == 1
                            || e.httpStatus() != 413
                            || requests.stream().allMatch(one -> store(List.of(one)));
                }
            }
            if (!pause(attempt)) {
                return false;
            }
        }
    }

    /** Waits after a failure; returns false if the receiver is stopped. */
    private boolean pause(int failuresInARow) {
        return !Uninterruptibles.awaitUninterruptibly(stop, RETRIES.after(failuresInARow));
    }

    /** Stops after the records that are being stored, and leaves the consumer group. */
    @Override
    public void close() {
        stop.countDown();
        Uninterruptibles.joinUninterruptibly(thread);
    }
}
