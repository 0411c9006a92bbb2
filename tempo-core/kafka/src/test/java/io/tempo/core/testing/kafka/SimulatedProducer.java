package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.record.TimestampType;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;

/**
 * Implements the supported methods of Kafka's producer; {@link ClientProxy} calls them. Records are
 * sent at once, each as a batch of its own, unless {@code linger.ms} is 100 or more: then they wait
 * for others as long as they may, for a full batch, or for a flush.
 */
final class SimulatedProducer implements SimulatedClient {

    private static final long LEAST_LINGER_MILLIS = 100;

    /** The default of a topic's {@code message.timestamp.after.max.ms}. */
    private static final long MAX_AHEAD_MILLIS = Duration.ofHours(1).toMillis();

    private final Cluster cluster;
    private final Timeline time;
    private final String clientId;
    private final long maxBlockMillis;
    private final long deliveryMillis;
    private final long lingerMillis;
    private final int batchBytes;
    private final int maxRequestBytes;
    private final String compression;
    private final Map<TopicPartition, ProducerBatch> lingering = new HashMap<>();

    /** The cached topic metadata. */
    private final Map<String, List<PartitionInfo>> known = new HashMap<>();

    private int unanswered;
    private boolean given;

    SimulatedProducer(Cluster cluster, Map<String, Object> settings) {
        this.cluster = cluster;
        this.time = cluster.time;
        Map<String, Object> all = ProducerConfig.configDef().parse(settings);
        this.clientId = (String) all.get(ProducerConfig.CLIENT_ID_CONFIG);
        this.maxBlockMillis = number(all, ProducerConfig.MAX_BLOCK_MS_CONFIG);
        this.deliveryMillis = number(all, ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG);
        this.lingerMillis = number(all, ProducerConfig.LINGER_MS_CONFIG);
        this.batchBytes = (int) number(all, ProducerConfig.BATCH_SIZE_CONFIG);
        this.maxRequestBytes = (int) number(all, ProducerConfig.MAX_REQUEST_SIZE_CONFIG);
        this.compression = (String) all.get(ProducerConfig.COMPRESSION_TYPE_CONFIG);
    }

    private static long number(Map<String, Object> all, String key) {
        return ((Number) all.get(key)).longValue();
    }

    @Override
    public boolean isCalled(String name) {
        return name.equals(clientId);
    }

    @Override
    public String clientId() {
        return clientId;
    }

    @Override
    public void kill() {
        lingering.clear();
        given = true;
    }

    public List<PartitionInfo> partitionsFor(String topic) {
        return time.locked(() -> {
            if (cluster.isUp() && cluster.topics().containsKey(topic)) {
                known.put(topic, cluster.topic(topic).describe(cluster.node));
            } else if (!known.containsKey(topic)) {
                known.put(topic, askFor(topic));
            }
            return known.get(topic);
        });
    }

    private List<PartitionInfo> askFor(String topic) {
        try {
            return time.ask(() -> cluster.topic(topic).describe(cluster.node), maxBlockMillis);
        } catch (TimeoutException e) {
            throw new TimeoutException(
                    "Topic %s not present in metadata after %d ms."
                            .formatted(topic, maxBlockMillis),
                    e.getCause());
        }
    }

    // ---- sending ----

    public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record) {
        return send(record, null);
    }

    public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
        Acknowledgement acknowledgement = new Acknowledgement(this, callback);
        TopicPartition partition =
                new TopicPartition(record.topic(), RecordMetadata.UNKNOWN_PARTITION);
        try {
            partition = partition(record);
            int bytes = ProducerBatch.bytes(record);
            if (bytes > maxRequestBytes) {
                throw new RecordTooLargeException(
                        "The message is %d bytes when serialized which is larger than %d, which is the value of the max.request.size configuration."
                                .formatted(bytes, maxRequestBytes));
            }
            add(partition, record, bytes, acknowledgement);
        } catch (ApiException e) {
            acknowledgement.fail(partition, e);
        }
        return acknowledgement;
    }

    private TopicPartition partition(ProducerRecord<byte[], byte[]> record) {
        int count = partitionsFor(record.topic()).size();
        Integer wanted = record.partition();
        if (wanted != null && wanted >= count) {
            throw new TimeoutException(
                    "Partition %d of topic %s with partition count %d is not present in metadata after %d ms."
                            .formatted(wanted, record.topic(), count, maxBlockMillis));
        }
        int chosen =
                wanted != null
                        ? wanted
                        : record.key() == null
                                ? 0
                                : BuiltInPartitioner.partitionForKey(record.key(), count);
        return new TopicPartition(record.topic(), chosen);
    }

    private void add(
            TopicPartition partition,
            ProducerRecord<byte[], byte[]> record,
            int bytes,
            Acknowledgement acknowledgement) {
        time.locked(() -> {
            ProducerBatch batch = lingering.get(partition);
            if (batch != null && batch.bytes() + bytes > batchBytes) {
                send(batch);
                batch = null;
            }
            if (batch == null) {
                batch = new ProducerBatch(partition);
                linger(batch);
            }
            batch.add(record, bytes, time.millis(), acknowledgement);
            if (lingerMillis < LEAST_LINGER_MILLIS || batch.bytes() >= batchBytes) {
                send(batch);
            }
        });
    }

    private void linger(ProducerBatch batch) {
        lingering.put(batch.partition(), batch);
        if (lingerMillis >= LEAST_LINGER_MILLIS) {
            time.schedule(
                    lingerMillis,
                    () -> {
                        if (lingering.get(batch.partition()) == batch) {
                            send(batch);
                        }
                    });
        }
    }

    private void send(ProducerBatch batch) {
        lingering.remove(batch.partition());
        unanswered++;
        time.<Long>askLater(
                () -> append(batch),
                deliveryMillis,
                (first, failure) -> {
                    batch.answer(first, failure);
                    time.locked(() -> {
                        unanswered--;
                        time.changed();
                    });
                });
    }

    /**
     * Appends to the log.
     *
     * @throws RetriableException if it cannot be done now
     */
    private long append(ProducerBatch batch) {
        if (given) {
            throw new KafkaException("Producer is closed forcefully.");
        }
        PartitionLog log = cluster.leader(batch.partition());
        Topic topic = cluster.topic(batch.partition().topic());
        if (batch.compressedBytes(compression, topic.maxMessageBytes()) > topic.maxMessageBytes()) {
            throw new RecordTooLargeException(
                    "The request included a message larger than the max message size the server"
                            + " will accept.");
        }
        boolean stamped = topic.timestampType() == TimestampType.LOG_APPEND_TIME;
        long now = time.millis();
        List<RecordBatch.Entry> entries = batch.entries();
        if (stamped) {
            entries = entries.stream().map(entry -> entry.at(now)).toList();
        } else if (entries.stream().anyMatch(e -> e.timestamp() > now + MAX_AHEAD_MILLIS)) {
            throw new InvalidTimestampException(
                    "One or more records have been rejected due to invalid timestamp");
        }
        long first = log.append(topic.timestampType(), entries);
        time.changed();
        return first;
    }

    /** Sends the lingering batches. */
    void sendLingering() {
        time.locked(() -> List.copyOf(lingering.values()).forEach(this::send));
        time.settle();
    }

    public void flush() {
        awaitAnswers(Long.MAX_VALUE);
    }

    private void awaitAnswers(long mostMillis) {
        sendLingering();
        time.locked(() -> time.await(() -> unanswered == 0, mostMillis));
    }

    public void close() {
        close(Duration.ofMillis(Long.MAX_VALUE));
    }

    /** Records that are not acknowledged by then fail. */
    public void close(Duration most) {
        awaitAnswers(most.toMillis());
        time.locked(() -> {
            given = true;
            time.changed();
        });
    }
}
