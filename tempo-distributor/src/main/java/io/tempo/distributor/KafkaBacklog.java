package io.tempo.distributor;

import io.grpc.Status;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.RequestException;
import io.tempo.core.tasks.RateLimitedLogger;

import org.apache.kafka.common.TopicPartition;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Queues, by tenant, the records that a Kafka receiver has read but not yet stored. Records of a
 * tenant that is rate-limited, or that storage refuses for now, stay here while the others are
 * stored. Nothing in this class waits for a limit.
 *
 * <p>Each record is a request of its own, so one that is read again after a crash or a rebalance is
 * recognized as a retry. Not thread-safe.
 */
final class KafkaBacklog {

    /**
     * Small records are stored concurrently up to this total size, since each write waits for a
     * disk or a broker.
     */
    private static final int CONCURRENT_BYTES = 1 << 20;

    private static final int CONCURRENT_RECORDS = 500;

    /** No further records are read while the backlog is larger. */
    private static final int MAX_BYTES = 32 << 20;

    /** Heap bytes of a record beside its content, about. */
    private static final long ENTRY_BYTES = 100;

    /**
     * After this time, {@link #store} starts no more requests, so that the consumer polls in time.
     */
    private static final Duration STORE_TIME = Duration.ofSeconds(2);

    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofMillis(100), Duration.ofSeconds(1));

    private static final class Entry {
        final TopicPartition partition;
        final TenantOffsets.Pending record;
        final WireFormat.OtlpRequest request;

        /**
         * Kept between attempts, so that the record counts once in metrics and in the rate limit.
         */
        Optional<Distributor.Push> push = Optional.empty();

        Entry(
                TopicPartition partition,
                TenantOffsets.Pending record,
                WireFormat.OtlpRequest request) {
            this.partition = partition;
            this.record = record;
            this.request = request;
        }

        long heapBytes() {
            return request.bytes().length + ENTRY_BYTES;
        }
    }

    private final class Queue {
        final Deque<Entry> entries = new ArrayDeque<>();
        long bytes;
        int failures;
        long dueNanos = nanoClock.getAsLong();
    }

    private final RateLimitedLogger warnings = new RateLimitedLogger(KafkaReceiver.class);
    private final ReceiverEndpoint receiverEndpoint;
    private final Executor workers;
    private final LongSupplier nanoClock;
    private long bytes;

    /** Tenants take turns: the one that was served last is last. */
    private final LinkedHashMap<TenantId, Queue> queues = new LinkedHashMap<>();

    KafkaBacklog(ReceiverEndpoint receiverEndpoint, Executor workers, LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.workers = workers;
        this.receiverEndpoint = receiverEndpoint;
    }

    /** Adds a record, whose request is a well-formed message. */
    void add(
            TenantId tenant,
            TopicPartition partition,
            TenantOffsets.Pending record,
            WireFormat.OtlpRequest request) {
        Queue queue = queues.computeIfAbsent(tenant, _ -> new Queue());
        queue.entries.add(new Entry(partition, record, request));
        count(queue, queue.entries.getLast().heapBytes());
    }

    private void count(Queue queue, long more) {
        queue.bytes += more;
        bytes += more;
    }

    /** Drops the records of partitions, whose next owner reads them again. */
    void remove(Collection<TopicPartition> partitions) {
        Predicate<Entry> isRemoved = entry -> partitions.contains(entry.partition);
        for (Queue queue : queues.values()) {
            count(
                    queue,
                    -queue.entries.stream().filter(isRemoved).mapToLong(Entry::heapBytes).sum());
            queue.entries.removeIf(isRemoved);
        }
        queues.values().removeIf(queue -> queue.entries.isEmpty());
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    boolean isEmpty(TenantId tenant) {
        return !queues.containsKey(tenant);
    }

    boolean isFull() {
        return bytes > MAX_BYTES;
    }

    /**
     * Whether a tenant has less than remains free, so that throttled tenants leave room for others.
     */
    boolean hasRoom(TenantId tenant) {
        return isEmpty(tenant) || queues.get(tenant).bytes < MAX_BYTES - bytes;
    }

    /** Stores as much as the distributor accepts now. */
    void store() {
        long deadline = nanoClock.getAsLong() + STORE_TIME.toNanos();
        Deque<TenantId> turns = new ArrayDeque<>(queues.keySet());
        while (!turns.isEmpty() && nanoClock.getAsLong() - deadline <= 0) {
            // Each tenant has a log of its own, so their fsyncs must overlap.
            Map<TenantId, SequencedMap<Entry, CompletableFuture<Boolean>>> round =
                    new LinkedHashMap<>();
            int records = 0;
            while (!turns.isEmpty() && records < CONCURRENT_RECORDS) {
                TenantId tenant = turns.removeFirst();
                Queue queue = queues.get(tenant);
                queues.putLast(tenant, queue);
                round.put(tenant, begin(tenant, queue));
                records += round.get(tenant).size();
            }
            round.forEach((tenant, attempts) -> {
                Queue queue = queues.get(tenant);
                boolean allStored = finish(queue, attempts);
                if (queue.entries.isEmpty()) {
                    queues.remove(tenant);
                } else if (allStored) {
                    turns.addLast(tenant);
                }
            });
        }
    }

    /** Begins to store the first records, unless they have to wait. */
    private SequencedMap<Entry, CompletableFuture<Boolean>> begin(TenantId tenant, Queue queue) {
        SequencedMap<Entry, CompletableFuture<Boolean>> attempts = new LinkedHashMap<>();
        if (nanoClock.getAsLong() - queue.dueNanos < 0) {
            return attempts;
        }
        // After a refusal, one record finds out whether the limit has cleared.
        long room =
                queue.failures > 0
                        ? 0
                        : Math.min(CONCURRENT_BYTES, receiverEndpoint.allowance(tenant));
        for (Entry entry : queue.entries) {
            room -= entry.request.length();
            if (!attempts.isEmpty() && (room < 0 || attempts.size() == CONCURRENT_RECORDS)) {
                break;
            }
            if (!entry.record.reserve()) {
                break;
            }
            attempts.put(
                    entry, CompletableFuture.supplyAsync(() -> attempt(tenant, entry), workers));
        }
        return attempts;
    }

    /** Waits for a tenant's attempts; false if some of its records have to wait. */
    private boolean finish(Queue queue, SequencedMap<Entry, CompletableFuture<Boolean>> attempts) {
        if (attempts.isEmpty()) {
            return false; // it waits after a refusal, or for a record of another tenant in its
            // stream
        }
        CompletableFuture.allOf(attempts.values().toArray(CompletableFuture<?>[]::new)).join();
        attempts.keySet().forEach(_ -> count(queue, -queue.entries.removeFirst().heapBytes()));
        attempts.forEach((entry, done) -> entry.record.finish(done.join()));
        attempts.values().removeIf(CompletableFuture::join);
        for (Entry waiting : attempts.reversed().keySet()) {
            queue.entries.addFirst(waiting);
            count(queue, waiting.heapBytes());
        }
        if (attempts.isEmpty()) {
            queue.failures = 0;
            return true;
        }
        queue.dueNanos = nanoClock.getAsLong() + RETRIES.after(++queue.failures).toNanos();
        return false;
    }

    /** Tries to store a record, and returns whether it was stored or permanently refused. */
    private boolean attempt(TenantId tenant, Entry entry) {
        try {
            if (entry.push.isEmpty()) {
                entry.push = Optional.of(receiverEndpoint.receive(tenant, entry.request));
            }
            entry.push.get().attempt();
            return true;
        } catch (RequestException e) {
            if (e.code() == Status.Code.INVALID_ARGUMENT) {
                entry.push.ifPresent(push -> push.refuse(e));
                return true;
            }
            warnings.warn(tenant, "records of tenant {} wait in Kafka: {}", tenant, e.getMessage());
            return false;
        }
    }
}
