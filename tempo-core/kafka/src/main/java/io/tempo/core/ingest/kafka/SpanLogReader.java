package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.retry.IntervalTimer;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads partitions of the span log for one component, assigned by its consumer group or configured.
 * The component chooses the start offset, takes records from a {@link LogPartition}, and commits.
 *
 * <p>A problem with one partition does not affect the others: a partition without a leader returns
 * nothing; a batch that is corrupt on a broker's disk is retried for a few minutes and then
 * skipped; a partition whose queue is full is paused. A recreated topic is reported as partitions
 * that are removed and assigned again.
 *
 * <p>Used by one thread, except for {@link #wakeup} and {@link #joined}. Methods throw the
 * exceptions of Kafka's consumer.
 */
public final class SpanLogReader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SpanLogReader.class);

    /**
     * The offset of an idle partition is committed again after this time: brokers forget offsets,
     * after a week by default ({@code offsets.retention.minutes}).
     */
    static final Duration COMMIT_AGAIN = Duration.ofHours(12);

    private static final Duration CLOSE = Duration.ofSeconds(5);

    /** How long a commit waits for a rebalance to end. */
    private static final Duration REBALANCE = Duration.ofSeconds(60);

    private static final Duration OWNERS_EVERY = Duration.ofSeconds(10);

    private static final Duration REBALANCE_POLL = Duration.ofMillis(50);

    /** The most partitions that warm up at a time. Each has a consumer with its buffers. */
    private static final int MAX_LOOK_BACKS = 4;

    private final String topic;
    private final Consumer<byte[], byte[]> consumer;
    private final SpanLogAdmin admin;
    private final Clock clock;
    private final DamagedBatches damaged;
    private final PartitionAssignment assignment;
    private final FetchFlowControl flow;
    private final LogOffsetLookup times;
    private final Map<LogPartition, DeduplicationWarmUp> lookBacks = new HashMap<>();
    private Optional<ConsumedOffsetCommitter> taken = Optional.empty();

    private Instant ownersAsked = Instant.EPOCH;
    private Set<Integer> ownerless = Set.of();
    private volatile boolean rebalance;

    /** The id of the topic being read; null if it is not known. */
    private Uuid topicId;

    /** The ways of leaving the consumer group. */
    public enum Leave {
        /** The partitions are reassigned at once. */
        AT_ONCE(GroupMembershipOperation.LEAVE_GROUP),
        /**
         * The partitions are reassigned if this member does not return within the session timeout.
         */
        IF_NOT_BACK(GroupMembershipOperation.REMAIN_IN_GROUP);

        private final GroupMembershipOperation operation;

        Leave(GroupMembershipOperation operation) {
            this.operation = operation;
        }
    }

    /**
     * @param consumer without an offset reset policy ({@code auto.offset.reset=none}); closed with
     *     this reader
     * @param admin supplies the last known topic id
     * @param unreadable counts the records that are skipped with a corrupt batch
     */
    public SpanLogReader(
            IngestConfig.Kafka kafka,
            KafkaClients clients,
            Consumer<byte[], byte[]> consumer,
            SpanLogAdmin admin,
            Counter unreadable,
            Clock clock) {
        this.topic = kafka.topic();
        this.consumer = consumer;
        this.admin = admin;
        this.clock = clock;
        this.damaged = new DamagedBatches(kafka, clients, consumer, unreadable, clock);
        this.assignment = new PartitionAssignment(consumer, topic, this::commitTaken, this::forget);
        this.flow = new FetchFlowControl(consumer, damaged);
        this.times = LogOffsetLookup.of(kafka, clients, consumer);
        this.topicId = admin.topic();
    }

    // ---- assignment ----

    /** Reads the partitions that the consumer's group gives this member. */
    public void join(SpanLogListener listener) {
        assignment.join(listener);
    }

    /**
     * Reads these partitions without a group assignment, as far as they existed at the last lookup
     * of the topic. Do not poll while none is assigned.
     */
    public void assign(List<Integer> wanted, SpanLogListener listener) {
        assignment.assign(wanted, admin.partitions(), listener);
    }

    private void forget(LogPartition gone) {
        damaged.forget(gone);
        flow.forget(gone);
        endLookBack(gone);
    }

    /** Whether an assignment has been received. Thread-safe. */
    public boolean joined() {
        return assignment.isKnown();
    }

    /**
     * Drops partitions and reports them as newly assigned, because their known offsets are invalid.
     */
    public void beginAnew(Collection<TopicPartition> which) {
        assignment.beginAnew(which);
    }

    /**
     * Logs and counts the records that Kafka has deleted before this reader took them. Queries
     * Kafka.
     *
     * @param from the first offset that was not taken
     * @return the first offset from there on that was not deleted
     */
    public long reportDeleted(TopicPartition partition, long from, Counter deleted) {
        long oldest = times.begin(partition);
        if (oldest > from) {
            deleted.increment((double) (oldest - from));
            LOG.warn(
                    "Kafka deleted {} records of {}, offsets {} to {}, before they were read; raise"
                            + " the topic's retention",
                    oldest - from,
                    partition,
                    from,
                    oldest - 1);
        }
        return Math.max(from, oldest);
    }

    /**
     * Restarts all partitions after the topic was recreated, since the same offsets now belong to
     * other records.
     */
    private void restartInRecreatedTopic() {
        Uuid now = admin.topic();
        if (!SpanLogTopic.isKnown(topicId)) {
            topicId = now;
        } else if (SpanLogTopic.differ(now, topicId)) {
            LOG.warn("topic {} was recreated: its id changed from {} to {}", topic, topicId, now);
            topicId = now;
            assignment.beginAnew(consumer.assignment());
        }
    }

    /** Checks whether the topic has been recreated. */
    public boolean isSameTopic() throws InterruptedException {
        return !SpanLogTopic.differ(admin.askTopic().id(), topicId);
    }

    // ---- reading ----

    /** Reads a partition from an offset. Queued records are kept if they continue there. */
    public void read(LogPartition partition, OffsetAndMetadata from) {
        if (!partition.isAt(from.offset())) {
            consumer.seek(partition.topicPartition(), from);
            partition.readFrom(from.offset());
            partition.reached(from);
            flow.forget(partition);
        }
    }

    /** Stops reading a partition, and discards its queued records. */
    public void release(LogPartition partition) {
        endLookBack(partition);
        if (partition.isReading()) {
            partition.stop();
            flow.empty(partition);
        }
    }

    /** Whether a partition is blocked by a corrupt batch, which another replica may have intact. */
    public boolean isStuck(LogPartition partition) {
        return damaged.isWaiting(partition);
    }

    /**
     * Fetches records for the partitions being read, and keeps the group membership alive.
     *
     * @param most how long to wait for a record
     * @throws OffsetOutOfRangeException if the next records of some partitions no longer exist; the
     *     other partitions can still be read
     * @throws KafkaException if the consumer has failed permanently
     */
    public void poll(Duration most) {
        restartInRecreatedTopic();
        if (rebalance) {
            rebalance = false;
            consumer.enforceRebalance("a partition has no owner");
        }
        readBehindDamage();
        flow.pauseAndResume(assignment.partitions());
        ConsumerRecords<byte[], byte[]> records = fetch(most);
        for (LogPartition partition : assignment.known(records.partitions())) {
            if (partition.isReading() && !isStuck(partition)) {
                partition.add(records.records(partition.topicPartition()));
            }
        }
        taken.ifPresent(offsets -> offsets.commitIfDue(assignment.partitions()));
    }

    private ConsumerRecords<byte[], byte[]> fetch(Duration most) {
        try {
            ConsumerRecords<byte[], byte[]> records = consumer.poll(most);
            flow.polled();
            return records;
        } catch (OffsetOutOfRangeException e) {
            List<LogPartition> lost = assignment.known(e.partitions());
            lost.forEach(flow::forget);
            if (lost.stream().anyMatch(LogPartition::isReading)) {
                throw e;
            }
            return ConsumerRecords
                    .empty(); // a partition that is not being read cannot miss records
        } catch (KafkaException e) {
            if (!UnreadableBatch.isOne(e)) {
                throw e;
            }
            stepAside(e);
            return ConsumerRecords.empty();
        }
    }

    private void stepAside(KafkaException failure) {
        List<LogPartition> reading =
                assignment.partitions().stream().filter(LogPartition::isReading).toList();
        LogPartition partition = damaged.found(failure, reading, assignment.listener());
        if (isStuck(partition)) {
            flow.empty(partition);
        } else {
            TopicPartition name = partition.topicPartition();
            consumer.seek(name, partition.gaps().get(consumer.position(name)));
        }
    }

    private void readBehindDamage() {
        for (LogPartition partition : assignment.partitions()) {
            if (isStuck(partition) && partition.isEmpty() && hasLeader(partition)) {
                long next = damaged.readableFrom(partition, assignment.listener());
                if (next >= 0 && partition.isReading()) {
                    consumer.seek(partition.topicPartition(), next);
                    partition.readFrom(next);
                }
            }
        }
    }

    /** Makes {@link #poll} return soon, with a WakeupException; from any thread. */
    public void wakeup() {
        consumer.wakeup();
    }

    // ---- lookups ----

    /**
     * Checks that every partition has an owner in the group, and forces a rebalance at the next
     * poll if one has none twice in a row. That state is permanent otherwise: a static member that
     * crashes after revoking a partition, and returns within its session, keeps the group from
     * reassigning it (Kafka 4.3). Call it periodically from any one thread; Kafka is queried at
     * most every ten seconds.
     */
    public void lookForOwners(String group) throws InterruptedException {
        Instant now = clock.instant();
        if (!IntervalTimer.hasPassed(OWNERS_EVERY, ownersAsked, now)) {
            return;
        }
        ownersAsked = now;
        try {
            Set<Integer> before = ownerless;
            ownerless = admin.ownerless(group);
            if (ownerless.stream().anyMatch(before::contains)) {
                LOG.warn(
                        "partitions {} have no consumer in group {}; forcing a rebalance",
                        ownerless,
                        group);
                ownerless = Set.of();
                rebalance = true;
            }
        } catch (KafkaException e) {
            LOG.debug("cannot describe the partition assignment", e);
        }
    }

    /** Whether a partition has a leader, according to cached metadata. */
    public boolean hasLeader(LogPartition partition) {
        try {
            for (PartitionInfo known : consumer.partitionsFor(topic)) {
                if (known.partition() == partition.number()) {
                    return known.leader() != null && !known.leader().isEmpty();
                }
            }
        } catch (RetriableException e) {
            LOG.debug("cannot find the leaders of {}", topic, e);
        }
        return false;
    }

    /** Whether a partition has been consumed up to its current end. Queries Kafka. */
    public boolean isAtEnd(LogPartition partition) {
        TopicPartition name = partition.topicPartition();
        return partition.isEmpty()
                && consumer.position(name) >= consumer.endOffsets(Set.of(name)).get(name);
    }

    /**
     * Checks whether Kafka has lost records before a position, as after a power failure, and stops
     * reading the partition. Queries Kafka.
     *
     * @param position with the leader epoch of the record before it, if that is known
     * @return as {@link LogPositionCheck#intactUpTo}
     */
    public OffsetAndMetadata intactUpTo(LogPartition partition, OffsetAndMetadata position) {
        TopicPartition name = partition.topicPartition();
        release(partition);
        // First, because the consumer compares epochs only once it knows the leader.
        long end = times.end(name);
        Optional<OffsetAndMetadata> divergence =
                position.leaderEpoch().isPresent()
                        ? divergence(partition, position)
                        : Optional.empty();
        return LogPositionCheck.intactUpTo(position, divergence, end);
    }

    private Optional<OffsetAndMetadata> divergence(
            LogPartition partition, OffsetAndMetadata position) {
        try {
            return LogPositionCheck.divergence(consumer, partition.topicPartition(), position);
        } finally {
            flow.empty(partition);
        }
    }

    /** Counts the records that were fetched before a failed poll, and that Kafka has lost since. */
    public void countTruncated(
            OffsetOutOfRangeException failure, TopicPartition partition, Counter truncated) {
        long offset = failure.offsetOutOfRangePartitions().get(partition);
        OffsetAndMetadata intact =
                LogPositionCheck.intactUpTo(
                        new OffsetAndMetadata(offset),
                        LogPositionCheck.divergence(failure, partition),
                        times.end(partition));
        truncated.increment((double) (offset - intact.offset()));
    }

    /** The offset after the last record taken, and after any control records that follow it. */
    public long nextOffset(LogPartition partition) {
        ConsumerRecord<byte[], byte[]> next = partition.peek();
        return next == null ? consumer.position(partition.topicPartition()) : next.offset();
    }

    /** Returns the lookup of offsets by time, which {@link SectionStart} uses. */
    public LogOffsetLookup times() {
        return times;
    }

    /**
     * Learns which records came in the minutes before the first one that a component takes. Each
     * call reads a little; call it between polls until it has a result.
     *
     * @param first not yet added to the result
     * @param notBefore earlier offsets are of no interest
     * @throws RetriableException if the partition does not answer now
     */
    public Optional<DuplicateRecordDetector> lookBack(
            LogPartition partition, ConsumerRecord<?, ?> first, long notBefore) {
        if (lookBacks.containsKey(partition) && !lookBacks.get(partition).endsAt(first)) {
            endLookBack(partition);
        }
        if (!lookBacks.containsKey(partition) && lookBacks.size() >= MAX_LOOK_BACKS) {
            return Optional.empty();
        }
        DeduplicationWarmUp lookBack =
                lookBacks.computeIfAbsent(
                        partition,
                        _ ->
                                new DeduplicationWarmUp(
                                        times,
                                        partition.topicPartition(),
                                        first,
                                        notBefore,
                                        clock));
        try {
            Optional<DuplicateRecordDetector> result = lookBack.step();
            result.ifPresent(_ -> endLookBack(partition));
            return result;
        } catch (RetriableException e) {
            // A partition without a leader must not keep the others waiting.
            endLookBack(partition);
            throw e;
        }
    }

    private void endLookBack(LogPartition partition) {
        Optional.ofNullable(lookBacks.remove(partition)).ifPresent(DeduplicationWarmUp::close);
    }

    // ---- commits ----

    /** Enables periodic commits of the consumed offsets. */
    public void commitTakenEvery(Duration interval) {
        taken = Optional.of(new ConsumedOffsetCommitter(consumer, interval, clock));
    }

    private void commitTaken(Collection<LogPartition> partitions) {
        taken.ifPresent(offsets -> offsets.commitNow(partitions));
    }

    /** The group's committed offset of a partition; null if there is none. */
    public OffsetAndMetadata committed(LogPartition partition) {
        TopicPartition name = partition.topicPartition();
        return consumer.committed(Set.of(name)).get(name);
    }

    /**
     * Repeats the group's last commit of a partition unchanged if it is old, because brokers expire
     * offsets. Does nothing if there is no commit.
     *
     * @param lastCommit the time of the last commit
     * @return the time of the newest commit
     * @throws CommitFailedException as {@link #commit}
     */
    public Instant keepCommitted(LogPartition partition, Instant lastCommit) {
        Instant now = clock.instant();
        if (!IntervalTimer.hasPassed(COMMIT_AGAIN, lastCommit, now)) {
            return lastCommit;
        }
        OffsetAndMetadata committed = committed(partition);
        if (committed != null) {
            commit(partition, committed);
        }
        return now;
    }

    /**
     * Commits synchronously, also during a rebalance.
     *
     * @throws CommitFailedException if the partition was reassigned to another member
     */
    public void commit(LogPartition partition, OffsetAndMetadata offset) {
        Instant deadline = clock.instant().plus(REBALANCE);
        while (true) {
            try {
                consumer.commitSync(Map.of(partition.topicPartition(), offset));
                partition.committed(offset.offset());
                return;
            } catch (RebalanceInProgressException e) {
                if (clock.instant().isAfter(deadline)) {
                    throw e;
                }
                // The consumer completes the rebalance during a poll.
                poll(REBALANCE_POLL);
                if (!partition.isOwned()) {
                    // The new owner may have committed a later offset, which must not be
                    // overwritten.
                    throw new CommitFailedException(
                            "partition %d was reassigned in a rebalance; its new owner will commit"
                                    .formatted(partition.number()));
                }
            }
        }
    }

    // ---- shutdown ----

    /** Commits the consumed offsets if commits are enabled, and ends the membership. */
    public void close(Leave leave) {
        try {
            commitTaken(assignment.partitions());
        } finally {
            abandon(leave);
        }
    }

    /** Ends the membership without a commit. */
    public void abandon(Leave leave) {
        try {
            List.copyOf(lookBacks.keySet()).forEach(this::endLookBack);
            consumer.close(
                    CloseOptions.timeout(CLOSE).withGroupMembershipOperation(leave.operation));
        } catch (KafkaException e) {
            LOG.debug("leaving the consumer group failed", e);
        } finally {
            assignment.end();
        }
    }

    @Override
    public void close() {
        close(Leave.IF_NOT_BACK);
    }
}
