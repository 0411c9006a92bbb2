package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.config.IngestConfig;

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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Reads partitions of the span log for one component: those that its consumer group gives it, or
 * those that it is told. The component says from where a partition is read, takes records from its
 * {@link LogPartition}, and commits.
 *
 * <p>What may go wrong with one partition harms no other: one without a leader gives nothing; a
 * batch that is damaged on a broker's disk is tried for some minutes and then left out; one that
 * the component does not empty is not fetched. A topic that was deleted and made anew is told as
 * partitions that go and come.
 *
 * <p>Used by one thread, but for {@link #wakeup} and {@link #joined}. Methods throw what Kafka's
 * consumers throw.
 */
public final class SpanLogReader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SpanLogReader.class);

    /**
     * What is committed of an idle partition is committed again after this time: brokers forget
     * offsets, after a week by default ({@code offsets.retention.minutes}).
     */
    static final Duration COMMIT_AGAIN = Duration.ofHours(12);

    private static final Duration CLOSE = Duration.ofSeconds(5);

    /** How long a commit waits for a rebalance to end. */
    private static final Duration REBALANCE = Duration.ofSeconds(60);

    private static final Duration OWNERS_EVERY = Duration.ofSeconds(10);

    private static final Duration REBALANCE_POLL = Duration.ofMillis(50);

    private final String topic;
    private final Consumer<byte[], byte[]> consumer;
    private final SpanLogAdmin admin;
    private final Clock clock;
    private final DamagedBatches damaged;
    private final PartitionAssignment assignment;
    private final FetchFlow flow;
    private final LogTimes times;
    private Optional<TakenOffsets> taken = Optional.empty();

    private Instant ownersAsked = Instant.EPOCH;
    private Set<Integer> ownerless = Set.of();
    private volatile boolean rebalance;

    /** What is being read; null if that is not known. */
    private Uuid topicId;

    /** How a membership of the group ends. */
    public enum Leave {
        /** Others get the partitions at once. */
        AT_ONCE(GroupMembershipOperation.LEAVE_GROUP),
        /** Others get them if this member is not back in time. */
        IF_NOT_BACK(GroupMembershipOperation.REMAIN_IN_GROUP);

        private final GroupMembershipOperation operation;

        Leave(GroupMembershipOperation operation) {
            this.operation = operation;
        }
    }

    /**
     * @param consumer without a policy where to begin ({@code auto.offset.reset=none}); it is
     *     closed with this
     * @param admin is asked for nothing here, but what it was told of the topic counts
     * @param unreadable counts records that are given up with a damaged batch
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
        this.flow = new FetchFlow(consumer, damaged);
        this.times = LogTimes.of(kafka, clients, consumer);
        this.topicId = admin.topic();
    }

    // ---- which partitions ----

    /** Reads the partitions that the consumer's group gives this member. */
    public void join(SpanLogListener listener) {
        assignment.join(listener);
    }

    /** Reads these partitions, as far as they exist, whoever else does. */
    public void assign(List<Integer> wanted, SpanLogListener listener) {
        assignment.assign(wanted, listener);
    }

    private void forget(LogPartition gone) {
        damaged.forget(gone);
        flow.forget(gone);
    }

    /** Whether it is known which partitions are this process's; from any thread. */
    public boolean joined() {
        return assignment.isKnown();
    }

    /**
     * Forgets partitions, and tells them as new: the offsets that are known of them mean nothing
     * any more.
     */
    public void beginAnew(Collection<TopicPartition> which) {
        assignment.beginAnew(which);
    }

    /** Where the topic was deleted and made again, the same offsets are of other records. */
    private void beginAnewInAnotherTopic() {
        Uuid now = admin.topic();
        if (!Objects.equals(now, topicId)) {
            LOG.warn("topic {} was recreated: its id changed from {} to {}", topic, topicId, now);
            topicId = now;
            assignment.beginAnew(consumer.assignment());
        }
    }

    /** Asks Kafka whether the topic is still that of this process's partitions. */
    public boolean isSameTopic() throws InterruptedException {
        return admin.askTopic().id().equals(topicId);
    }

    // ---- reading ----

    /**
     * Reads a partition from a position on. What was fetched of it is kept if it continues there.
     */
    public void read(LogPartition partition, OffsetAndMetadata from) {
        if (!partition.isAt(from.offset())) {
            consumer.seek(partition.topicPartition(), from);
            partition.readFrom(from.offset());
            flow.forget(partition);
        }
    }

    /** Reads no more of a partition, and lets go of what was fetched. */
    public void release(LogPartition partition) {
        if (partition.isReading()) {
            partition.stop();
            flow.empty(partition);
        }
    }

    /**
     * Whether a partition waits since what comes next cannot be read: a damaged batch, which
     * another replica may have whole.
     */
    public boolean isStuck(LogPartition partition) {
        return damaged.isWaiting(partition);
    }

    /**
     * Fetches records for the partitions that are read, and tells the group that this member is
     * there.
     *
     * @param most how long to wait for a record
     * @throws OffsetOutOfRangeException if what was to be read next of some partitions is not there
     *     any more; the others can be read on
     * @throws KafkaException if the consumer is of no more use
     */
    public void poll(Duration most) {
        beginAnewInAnotherTopic();
        assignment.update();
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
            return ConsumerRecords.empty(); // where nothing is to be read, nothing is missing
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

    // ---- questions ----

    /**
     * Looks whether all partitions have an owner in the group. One that has none twice in a row is
     * nobody's for good: a static member that crashes after it has given a partition up, and is
     * back before its session ends, keeps the group from sharing that out (Kafka 4.3). Then the
     * next poll has the group share out its partitions anew. To be called now and then, by one
     * thread, whichever it is; Kafka is asked every ten seconds at most.
     */
    public void lookForOwners(String group) throws InterruptedException {
        Instant now = clock.instant();
        if (now.isBefore(ownersAsked.plus(OWNERS_EVERY))) {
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

    /** Whether there is a broker to ask about a partition, as far as is known already. */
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

    /** Whether all records of a partition have been taken that are in the log now; asks Kafka. */
    public boolean isAtEnd(LogPartition partition) {
        TopicPartition name = partition.topicPartition();
        return partition.isEmpty()
                && consumer.position(name) >= consumer.endOffsets(Set.of(name)).get(name);
    }

    /** Offset after the last record that was taken, and after what else is not a record. */
    public long nextOffset(LogPartition partition) {
        ConsumerRecord<byte[], byte[]> next = partition.peek();
        return next == null ? consumer.position(partition.topicPartition()) : next.offset();
    }

    /** To ask for offsets by time, as {@link SectionStart} does. */
    public LogTimes times() {
        return times;
    }

    // ---- commits ----

    /** Commits, that often, up to where the records of each partition have been taken. */
    public void commitTakenEvery(Duration interval) {
        taken = Optional.of(new TakenOffsets(consumer, interval, clock));
    }

    private void commitTaken(Collection<LogPartition> partitions) {
        taken.ifPresent(offsets -> offsets.commitNow(partitions));
    }

    /** What the group has committed of a partition; null if nothing was. */
    public OffsetAndMetadata committed(LogPartition partition) {
        TopicPartition name = partition.topicPartition();
        return consumer.committed(Set.of(name)).get(name);
    }

    /**
     * Commits once more what the group has committed of a partition, word for word, if that was
     * long ago: brokers forget it after a while. Does nothing if there is nothing committed.
     *
     * @param lastCommit when that was
     * @return when it was committed now
     * @throws CommitFailedException as {@link #commit}
     */
    public Instant keepCommitted(LogPartition partition, Instant lastCommit) {
        Instant now = clock.instant();
        if (now.isBefore(lastCommit.plus(COMMIT_AGAIN))) {
            return lastCommit;
        }
        OffsetAndMetadata committed = committed(partition);
        if (committed != null) {
            commit(partition, committed);
        }
        return now;
    }

    /**
     * Commits, and returns when that is safe, also while members come and go.
     *
     * @throws CommitFailedException if the partition has gone to another member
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
                // It takes part in the rebalance, and ends it, while it polls.
                poll(REBALANCE_POLL);
                if (!partition.isOwned()) {
                    // Its owner may have committed more by now, which must not be taken back.
                    throw new CommitFailedException(
                            "partition %d was reassigned in a rebalance; its new owner will commit"
                                    .formatted(partition.number()));
                }
            }
        }
    }

    // ---- the end ----

    /** Commits what was taken, if that is to be, and ends the membership. */
    public void close(Leave leave) {
        try {
            commitTaken(assignment.partitions());
        } finally {
            abandon(leave);
        }
    }

    /** Ends the membership as it is. */
    public void abandon(Leave leave) {
        try {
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
