package io.tempo.distributor;

import io.grpc.Status;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.ProtoWriter;
import io.tempo.core.otlp.SpanRejection;
import io.tempo.core.server.RequestException;
import io.tempo.core.tasks.Warnings;

import org.apache.kafka.common.TopicPartition;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The records that a Kafka receiver has read and not yet stored, by tenant. Those of a tenant that
 * is over its rate, or that storage refuses for now, stay here while the others are stored. Nothing
 * in this class waits for a limit. Not thread-safe.
 */
final class KafkaBacklog {

    /** Small records are stored together, since each write waits for a disk or a broker. */
    private static final int REQUEST_BYTES = 1 << 20;

    /** No further records are read while the backlog is larger. */
    private static final int MAX_BYTES = 32 << 20;

    /** After this, {@link #store} begins no more requests, so that the consumer polls in time. */
    private static final Duration STORE_TIME = Duration.ofSeconds(2);

    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofMillis(100), Duration.ofSeconds(10));

    private record Entry(TopicPartition partition, long offset, WireFormat.OtlpRequest request) {}

    private static final class Queue {
        final Deque<Entry> entries = new ArrayDeque<>();
        int failures;
        long dueNanos = System.nanoTime();
    }

    private final Warnings warnings = new Warnings(KafkaReceiver.class);
    private final Inlet inlet;

    /** Tenants take turns: the one that was served last is last. */
    private final LinkedHashMap<TenantId, Queue> queues = new LinkedHashMap<>();

    KafkaBacklog(Inlet inlet) {
        this.inlet = inlet;
    }

    /** Adds a record, whose request is a well-formed message. */
    void add(
            TenantId tenant,
            TopicPartition partition,
            long offset,
            WireFormat.OtlpRequest request) {
        queues.computeIfAbsent(tenant, _ -> new Queue())
                .entries
                .add(new Entry(partition, offset, request));
    }

    /** Drops the records of partitions, whose next owner reads them again. */
    void remove(Collection<TopicPartition> partitions) {
        for (Queue queue : queues.values()) {
            queue.entries.removeIf(entry -> partitions.contains(entry.partition()));
        }
        queues.values().removeIf(queue -> queue.entries.isEmpty());
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    boolean isFull() {
        return queues.values().stream()
                        .flatMap(queue -> queue.entries.stream())
                        .mapToLong(entry -> entry.request().length())
                        .sum()
                > MAX_BYTES;
    }

    /** The offset of the first record that is not stored, of each partition that has one. */
    Map<TopicPartition, Long> firstOffsets() {
        Map<TopicPartition, Long> first = new HashMap<>();
        for (Queue queue : queues.values()) {
            queue.entries.forEach(
                    entry -> first.merge(entry.partition(), entry.offset(), Math::min));
        }
        return first;
    }

    /** Stores as much as the distributor accepts now. */
    void store() {
        long deadline = System.nanoTime() + STORE_TIME.toNanos();
        for (TenantId tenant : List.copyOf(queues.keySet())) {
            Queue queue = queues.get(tenant);
            queues.putLast(tenant, queue);
            boolean more = true;
            while (more) {
                more = storeFirst(tenant, queue) && !queue.entries.isEmpty();
                if (queue.entries.isEmpty()) {
                    queues.remove(tenant);
                }
                if (System.nanoTime() - deadline > 0) {
                    return;
                }
            }
        }
    }

    /** Stores the first records as one request; false if they have to wait. */
    private boolean storeFirst(TenantId tenant, Queue queue) {
        if (System.nanoTime() - queue.dueNanos < 0) {
            return false;
        }
        // Asked first, because the spans of a refused request are counted as discarded.
        Distributor.Allowance allowance = inlet.allowance(tenant);
        int firstBytes = queue.entries.getFirst().request().length();
        if (firstBytes > allowance.now() && firstBytes <= allowance.burst()) {
            warnings.warn(
                    tenant,
                    "tenant {} is over its ingestion.rate_limit_bytes; its records wait in Kafka,"
                            + " and so do those behind them in {}",
                    tenant,
                    queue.entries.getFirst().partition());
            return false;
        }
        long room = Math.min(REQUEST_BYTES, allowance.now());
        ProtoWriter joined = new ProtoWriter(0);
        List<SpanRejection> discarded = new ArrayList<>();
        int count = 0;
        for (Entry entry : queue.entries) {
            if (count > 0 && joined.size() + entry.request().length() > room) {
                break;
            }
            joined.raw(entry.request().bytes(), 0, entry.request().length());
            discarded.addAll(entry.request().discarded());
            count++;
        }
        try {
            inlet.store(
                    tenant, new WireFormat.OtlpRequest(joined.array(), joined.size(), discarded));
        } catch (RequestException e) {
            // The distributor has counted and logged it. If the burst size was lowered just now,
            // each record may still fit.
            if (e.code() != Status.Code.INVALID_ARGUMENT || (e.httpStatus() == 413 && count > 1)) {
                queue.dueNanos = System.nanoTime() + RETRIES.after(++queue.failures).toNanos();
                return false;
            }
        }
        queue.failures = 0;
        for (int i = 0; i < count; i++) {
            queue.entries.removeFirst();
        }
        return true;
    }
}
