package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.ingest.kafka.ProduceMetrics.Failure;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.AttributeTruncation;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TraceGroups;
import io.tempo.core.tasks.RateLimitedLogger;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntFunction;

/**
 * Writes spans to the span log: one record, or few, for each partition that the batch has traces
 * of. A push returns when all in-sync replicas have all of its records.
 *
 * <p>A push that fails may have left some of its records in the log, so that the client's next try
 * doubles them; readers skip the second copy ({@link DuplicateRecordDetector}). Whatever is not
 * acknowledged in {@code write_timeout} is given up and refused. Bytes on their way are bounded by
 * {@code producer_max_buffered_bytes}, and by a quarter of the heap; beyond that a push is refused
 * at once. While no broker has been reached, all are; the sink keeps trying by itself.
 *
 * <p>Spans of a record that the topic finds too large are sent again in smaller ones. A span
 * that is too large by itself has its longest values cut, and is refused only if it has none.
 *
 * <p>Cost: one copy of the spans' bytes into a record and one into the client's buffer, where they
 * are compressed. Thread-safe.
 */
public final class KafkaSpanSink implements SpanSink, AutoCloseable {

    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);

    /** How much later than promised the client may tell that a record has not been delivered. */
    private static final long ANSWER_GRACE_MILLIS = 2_000;

    private final IngestConfig.Kafka kafka;
    private final ToIntFunction<TenantId> shardSizes;
    private final KafkaConnection connection;
    private final long maxBufferedBytes;
    private final long answerMillis;
    private final RecordSizeLimit packing;
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final ProduceMetrics metrics;
    private final RateLimitedLogger warnings = new RateLimitedLogger(KafkaSpanSink.class);

    /**
     * Starts to connect, in the background.
     *
     * @param shardSizes a tenant's current {@code ingestion.tenant_shard_size}
     * @throws IllegalArgumentException if the configuration lacks something or asks for what is not
     *     supported; brokers that cannot be reached are no error
     */
    public KafkaSpanSink(
            KafkaClients clients,
            IngestConfig.Kafka kafka,
            ToIntFunction<TenantId> shardSizes,
            MeterRegistry registry) {
        if (kafka.topic().isEmpty()) {
            throw new IllegalArgumentException("ingest.kafka.topic is empty");
        }
        this.kafka = kafka;
        this.shardSizes = shardSizes;
        long heapShare = Runtime.getRuntime().maxMemory() / 4;
        maxBufferedBytes =
                kafka.producerMaxBufferedBytes() == 0
                        ? heapShare
                        : Math.min(kafka.producerMaxBufferedBytes(), heapShare);
        packing = new RecordSizeLimit(RecordSizes.of(kafka).record(), System::nanoTime);
        answerMillis = ProducerSettings.deliveryMillis(kafka) + ANSWER_GRACE_MILLIS;
        metrics = new ProduceMetrics(registry, bufferedBytes::get);
        connection = new KafkaConnection(clients, kafka, maxBufferedBytes);
        KafkaUpGauge.register(registry, () -> connection.unreadyReason() == null);
    }

    /** Why no push can succeed now; null if brokers and topic answer, as far as is known. */
    public String unreadyReason() {
        return connection.unreadyReason();
    }

    /** Says that the topic is compacted, and so loses spans; checked each minute. Does not block. */
    public Optional<String> topicProblem() {
        return connection.topicProblem();
    }

    /** The ID of the topic, if the brokers tell it; checked each minute. Does not block. */
    public Optional<String> topicId() {
        return connection.topicId();
    }

    /** Bytes of records that wait for the brokers. */
    public long bufferedBytes() {
        return bufferedBytes.get();
    }

    /** How many partitions the topic has; empty while no broker has been reached. */
    public OptionalInt partitions() {
        KafkaConnection.Link link = connection.link();
        return link == null ? OptionalInt.empty() : OptionalInt.of(link.partitions());
    }

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        if (batch.spanCount() == 0) {
            return PushResult.ALL_STORED;
        }
        if (Thread.currentThread().isInterrupted()) {
            throw refused(Failure.CANCELLED_BEFORE_PRODUCING, "the request was cancelled");
        }
        KafkaConnection.Link link = connection.link();
        if (link == null) {
            throw refused(Failure.OTHER, connection.unreadyReason());
        }
        TraceGroups traces = batch.byTrace();
        if (bytesOf(traces) > maxBufferedBytes) {
            // As when many traces share a resource with a long value. Others need room too.
            traces =
                    AttributeTruncation.toFit(
                                    batch,
                                    cut -> bytesOf(cut.byTrace()) <= maxBufferedBytes / 2,
                                    truncations(tenant, "ingest.kafka.producer_max_buffered_bytes, or the heap"))
                            .byTrace();
        }
        long bytes = bytesOf(traces);
        if (bytes > maxBufferedBytes) {
            metrics.failed(Failure.RECORD_TOO_LARGE);
            return new PushResult(
                    List.of(
                            new PushResult.Refusal(
                                    SpanRecordBuilder.TOO_LARGE,
                                    batch.spanCount(),
                                    "the request has %,d bytes when split by trace, but at most %,d are buffered for the span log"
                                            .formatted(bytes, maxBufferedBytes))));
        }
        if (bufferedBytes.get() > maxBufferedBytes / 2 && batch.isOfLogRecords()) {
            throw refused(Failure.BUFFER_FULL, "the rest of the buffer for the span log is reserved for spans");
        }
        reserve(bytes);
        PushDelivery delivery = new PushDelivery(() -> bufferedBytes.addAndGet(-bytes));
        long began = System.nanoTime();
        List<PushResult.Refusal> refusals = deliver(link, tenant, traces, delivery);
        metrics.written(System.nanoTime() - began);
        if (refusals.isEmpty()) {
            return PushResult.ALL_STORED;
        }
        metrics.failed(Failure.RECORD_TOO_LARGE);
        return new PushResult(refusals);
    }

    private static long bytesOf(TraceGroups traces) {
        return traces.totalEncodedSize() + (long) traces.count() * SpanRecordBuilder.ENTRY_OVERHEAD;
    }

    /** Counts and logs the values that are cut because of a limit. */
    private AttributeTruncation.Listener truncations(TenantId tenant, String limit) {
        return cut -> {
            metrics.truncated(tenant, cut);
            warnings.warn(
                    List.of(tenant, limit),
                    "truncated attribute {} of tenant {}, which had {} bytes, to write its span to"
                            + " Kafka; raise {} to keep such values whole",
                    cut.key(),
                    tenant,
                    cut.bytes(),
                    limit);
        };
    }

    private void reserve(long bytes) throws IngestBackpressureException {
        if (bufferedBytes.addAndGet(bytes) > maxBufferedBytes) {
            long others = bufferedBytes.addAndGet(-bytes);
            throw refused(
                    Failure.BUFFER_FULL,
                    "%,d of %,d bytes are already buffered for the span log"
                            .formatted(others, maxBufferedBytes));
        }
    }

    /** Sends the traces until all are taken or refused for good; gives what was refused. */
    private List<PushResult.Refusal> deliver(
            KafkaConnection.Link link, TenantId tenant, TraceGroups traces, PushDelivery delivery)
            throws IngestBackpressureException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(answerMillis);
        SpanRecordBuilder records =
                new SpanRecordBuilder(
                        traces,
                        RecordSizes.of(kafka).record(),
                        packing,
                        truncations(tenant, "the topic's max.message.bytes and ingest.kafka.producer_max_record_size_bytes"),
                        (partition, value, parts) ->
                                send(link, tenant, partition, value, parts, delivery, deadline));
        try {
            attempt(delivery, () -> sendAll(link, tenant, traces, records));
            await(link, delivery, deadline);
            List<PushDelivery.TooLarge> tooLarge = delivery.takeTooLarge();
            while (!tooLarge.isEmpty()) {
                List<PushDelivery.TooLarge> again = tooLarge;
                attempt(delivery, () -> again.forEach(records::splitUp));
                await(link, delivery, deadline);
                tooLarge = delivery.takeTooLarge();
            }
        } finally {
            delivery.complete();
        }
        return records.refusals(kafka.topic());
    }

    private static void attempt(PushDelivery delivery, Runnable sending) {
        try {
            sending.run();
        } catch (RuntimeException e) {
            delivery.fail(e);
        }
    }

    private void sendAll(
            KafkaConnection.Link link, TenantId tenant, TraceGroups traces, SpanRecordBuilder records) {
        TracePartitioner partitioner = new TracePartitioner(tenant);
        int[] shard = partitioner.shard(shardSizes.applyAsInt(tenant), connection.partitions(link));
        int[] start = new int[shard.length + 1];
        int[] order = byPartition(partitioner, traces, start);
        for (int p = 0; p < start.length - 1; p++) {
            if (start[p] < start[p + 1]) {
                records.make(shard[p], order, start[p], start[p + 1]);
            }
        }
    }

    /** Sends a record, unless something has failed already. */
    private void send(
            KafkaConnection.Link link,
            TenantId tenant,
            int partition,
            byte[] value,
            SpanLogEncoder.Parts parts,
            PushDelivery delivery,
            long deadlineNanos) {
        if (delivery.failure() != null || !awaitTurn(link, partition, delivery, deadlineNanos)) {
            return;
        }
        byte[] key = tenant.value().getBytes(StandardCharsets.UTF_8);
        int length = value.length;
        List<Header> headers = List.of(DuplicateRecordDetector.header(key, value));
        delivery.sending();
        try {
            link.producer()
                    .send(
                            new ProducerRecord<>(kafka.topic(), partition, key, value, headers),
                            (_, failed) -> {
                                link.firstRecords().answered(partition, failed == null);
                                if (failed instanceof RecordTooLargeException) {
                                    delivery.tooLarge(
                                            new PushDelivery.TooLarge(partition, parts, length));
                                    return;
                                }
                                if (failed == null) {
                                    metrics.acknowledged(partition, length);
                                    connection.delivered(link);
                                }
                                delivery.answered(failed);
                            });
        } catch (RuntimeException e) {
            // the callback is not called then
            link.firstRecords().answered(partition, false);
            delivery.answered(e);
        }
    }

    /** Fails the delivery if it gets no turn. */
    private static boolean awaitTurn(
            KafkaConnection.Link link, int partition, PushDelivery delivery, long deadlineNanos) {
        try {
            if (link.firstRecords().awaitTurn(partition, deadlineNanos)) {
                return true;
            }
            delivery.fail(new TimeoutException("partition " + partition + " does not answer"));
        } catch (InterruptedException e) {
            delivery.fail(new InterruptException(e));
        }
        return false;
    }

    /** The traces in order of their partitions; fills in where each partition's begin. */
    private static int[] byPartition(
            TracePartitioner partitioner, TraceGroups traces, int[] start) {
        int count = traces.count();
        int partitions = start.length - 1;
        int[] partitionOf = new int[count];
        for (int t = 0; t < count; t++) {
            partitionOf[t] = partitioner.partition(traces.idHigh(t), traces.idLow(t), partitions);
            start[partitionOf[t] + 1]++;
        }
        for (int p = 0; p < partitions; p++) {
            start[p + 1] += start[p];
        }
        int[] next = start.clone();
        int[] order = new int[count];
        for (int t = 0; t < count; t++) {
            order[next[partitionOf[t]]++] = t;
        }
        return order;
    }

    private void await(KafkaConnection.Link link, PushDelivery delivery, long deadlineNanos)
            throws IngestBackpressureException {
        boolean answered;
        try {
            answered = delivery.await(deadlineNanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw refused(Failure.CANCELED, "the request was cancelled while it was being written to the span log");
        }
        Exception failure = delivery.failure();
        if (failure != null) {
            connection.failed(link, failure);
            throw refused(
                    Failure.of(failure),
                    "writing to the span log failed: " + KafkaConnection.describe(failure));
        }
        if (!answered) {
            throw refused(
                    Failure.TIMEOUT,
                    "the span log did not acknowledge the spans within "
                            + kafka.writeTimeout().toMillis()
                            + " ms");
        }
    }

    private IngestBackpressureException refused(Failure failure, String message) {
        metrics.failed(failure);
        return new IngestBackpressureException(message, RETRY_AFTER);
    }

    /** Waits until what is on its way is answered, at most {@code write_timeout}. */
    @Override
    public void close() {
        connection.close();
    }
}
