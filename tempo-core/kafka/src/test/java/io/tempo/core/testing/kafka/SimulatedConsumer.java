package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.WakeupException;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Implements the supported methods of Kafka's consumer; {@link ClientProxy} calls them. */
final class SimulatedConsumer implements SimulatedClient {

    private static final ConsumerRebalanceListener NOBODY =
            new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> assigned) {}

                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> revoked) {}
            };

    private final Cluster cluster;
    private final Timeline time;
    private final ConsumerSettings settings;
    private final FetchPositions positions;

    /** The cached topic metadata. */
    private final Map<String, List<PartitionInfo>> known = new HashMap<>();

    private final Queue<Runnable> commitCallbacks = new ArrayDeque<>();

    /** Null if partitions are not shared out by the group. */
    private Membership membership;

    private long committedMillis;
    private boolean woken;
    private boolean closing;

    SimulatedConsumer(Cluster cluster, Map<String, Object> settings) {
        this.cluster = cluster;
        this.time = cluster.time;
        this.settings = ConsumerSettings.of(settings);
        this.positions = new FetchPositions(cluster, this.settings);
    }

    @Override
    public boolean isCalled(String name) {
        return name.equals(settings.clientId()) || name.equals(settings.instance());
    }

    @Override
    public String clientId() {
        return settings.clientId();
    }

    @Override
    public void kill() {
        if (membership != null) {
            membership.leave(false);
        }
    }

    /** Asks the brokers, for at most so long; a {@link #wakeup} ends it. */
    private <T> T ask(Duration most, Supplier<T> question) {
        return time.locked(() ->
                time.ask(
                        () -> {
                            failIfWoken();
                            cluster.requireAnswer();
                            return question.get();
                        },
                        most.toMillis()));
    }

    private Duration answerTime() {
        return Duration.ofMillis(settings.answerMillis());
    }

    private void failIfWoken() {
        if (woken && !closing) {
            woken = false;
            throw new WakeupException();
        }
    }

    public void wakeup() {
        time.locked(() -> {
            woken = true;
            time.changed();
        });
    }

    /** There are no connections to measure. */
    public Map<MetricName, Metric> metrics() {
        return Map.of();
    }

    // ---- partitions ----

    public void subscribe(Collection<String> topics) {
        subscribe(topics, NOBODY);
    }

    public void subscribe(Collection<String> topics, ConsumerRebalanceListener listener) {
        Set<String> named = Set.copyOf(topics);
        join(() -> named, listener);
    }

    public void subscribe(Pattern pattern, ConsumerRebalanceListener listener) {
        join(
                () ->
                        cluster.metadata().topics().stream()
                                .filter(pattern.asMatchPredicate())
                                .collect(Collectors.toSet()),
                listener);
    }

    private void join(Supplier<Set<String>> topics, ConsumerRebalanceListener listener) {
        if (settings.group() == null) {
            throw new InvalidGroupIdException("a consumer that subscribes needs a group.id");
        }
        if (membership != null || !assignment().isEmpty()) {
            throw new IllegalStateException("the simulated consumer can subscribe only once");
        }
        membership =
                new Membership(cluster, settings, positions, topics, listener, this::autoCommit);
    }

    public Set<String> subscription() {
        return membership == null ? Set.of() : membership.topics();
    }

    public void enforceRebalance() {
        enforceRebalance("");
    }

    public void enforceRebalance(String reason) {
        time.locked(membership::enforceRebalance);
    }

    public void unsubscribe() {
        leave(settings.instance() == null);
        time.locked(() -> positions.assign(Set.of()));
    }

    public void assign(Collection<TopicPartition> partitions) {
        if (membership != null) {
            throw new IllegalStateException(
                    "Subscription to topics, partitions and pattern are mutually exclusive");
        }
        time.locked(() -> positions.assign(partitions));
    }

    public Set<TopicPartition> assignment() {
        return time.locked(positions::assigned);
    }

    public void pause(Collection<TopicPartition> partitions) {
        time.locked(() -> positions.pause(partitions, true));
    }

    public void resume(Collection<TopicPartition> partitions) {
        time.locked(() -> positions.pause(partitions, false));
    }

    public Set<TopicPartition> paused() {
        return time.locked(positions::paused);
    }

    public void seek(TopicPartition partition, long offset) {
        if (offset < 0) {
            throw new IllegalArgumentException("seek offset must not be a negative number");
        }
        time.locked(() -> positions.seek(partition, offset, Optional.empty()));
    }

    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        time.locked(() -> positions.seek(partition, offset.offset(), offset.leaderEpoch()));
    }

    public void seekToBeginning(Collection<TopicPartition> partitions) {
        time.locked(() -> positions.reset(partitions, "earliest"));
    }

    public void seekToEnd(Collection<TopicPartition> partitions) {
        time.locked(() -> positions.reset(partitions, "latest"));
    }

    public long position(TopicPartition partition) {
        return position(partition, answerTime());
    }

    public long position(TopicPartition partition, Duration most) {
        if (!assignment().contains(partition)) {
            throw new IllegalStateException(
                    "You can only check the position for partitions assigned to this consumer.");
        }
        if (time.locked(() -> positions.needsValidation(partition))) {
            ask(most, () -> positions.validate(partition));
        }
        OffsetAndMetadata here = time.locked(positions::consumed).get(partition);
        return here != null ? here.offset() : ask(most, () -> positions.offset(partition));
    }

    /** Empty while the position or the leader is not known. */
    public OptionalLong currentLag(TopicPartition partition) {
        return time.locked(() -> positions.lag(partition));
    }

    // ---- records ----

    public ConsumerRecords<byte[], byte[]> poll(Duration most) {
        if (Thread.interrupted()) {
            throw new InterruptException(new InterruptedException());
        }
        if (membership == null && assignment().isEmpty()) {
            throw new IllegalStateException(
                    "Consumer is not subscribed to any topics or assigned any partitions");
        }
        runCommitCallbacks();
        autoCommitIfDue();
        long deadline = time.deadline(most.toMillis());
        Poll poll = new Poll();
        do {
            time.locked(() -> poll.run(deadline - time.millis()));
            poll.runCallback();
        } while (poll.hadCallback && time.millis() <= deadline);
        Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
        Map<TopicPartition, OffsetAndMetadata> consumed = time.locked(positions::consumed);
        poll.records.keySet().forEach(partition -> next.put(partition, consumed.get(partition)));
        return new ConsumerRecords<>(poll.records, next);
    }

    /** Waits for records, or for a listener callback, which runs without the lock. */
    private final class Poll {
        private Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records = Map.of();
        private Runnable callback;
        private boolean hadCallback;

        void run(long mostMillis) {
            polling(true);
            try {
                time.await(this::isDone, mostMillis);
            } finally {
                polling(false);
            }
        }

        private void polling(boolean now) {
            if (membership != null) {
                membership.polling(now);
            }
        }

        private boolean isDone() {
            failIfWoken();
            callback = membership == null ? null : membership.advance();
            if (callback != null) {
                return true;
            }
            if (cluster.isUp()) {
                records = positions.fetch();
            }
            return !records.isEmpty();
        }

        void runCallback() {
            hadCallback = callback != null;
            if (hadCallback) {
                callback.run();
            }
        }
    }

    // ---- commits ----

    public void commitSync() {
        commitSync(time.locked(positions::consumed));
    }

    public void commitSync(Duration most) {
        commitSync(time.locked(positions::consumed), most);
    }

    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets) {
        commitSync(offsets, answerTime());
    }

    public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration most) {
        runCommitCallbacks();
        ask(
                most,
                () -> {
                    commit(offsets);
                    return null;
                });
    }

    private void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        cluster.requireAnswer();
        if (membership != null) {
            membership.commit(offsets);
            return;
        }
        try {
            cluster.group(group()).commit(offsets);
        } catch (UnknownMemberIdException e) {
            throw new CommitFailedException();
        }
    }

    private String group() {
        if (settings.group() == null) {
            throw new InvalidGroupIdException("a consumer that commits needs a group.id");
        }
        return settings.group();
    }

    public void commitAsync(
            Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback callback) {
        Exception failure = null;
        try {
            time.locked(() -> commit(offsets));
        } catch (RetriableException e) {
            failure = new RetriableCommitFailedException(e);
        } catch (KafkaException e) {
            failure = e;
        }
        Exception told = failure;
        if (callback != null) {
            commitCallbacks.add(() -> callback.onComplete(offsets, told));
        }
    }

    public void commitAsync(OffsetCommitCallback callback) {
        commitAsync(time.locked(positions::consumed), callback);
    }

    public void commitAsync() {
        commitAsync(null);
    }

    private void runCommitCallbacks() {
        for (Runnable next = commitCallbacks.poll(); next != null; next = commitCallbacks.poll()) {
            next.run();
        }
    }

    private void autoCommitIfDue() {
        if (time.millis() - committedMillis >= settings.autoCommitMillis()) {
            committedMillis = time.millis();
            autoCommit();
        }
    }

    private void autoCommit() {
        if (settings.autoCommitMillis() > 0) {
            commitAsync();
        }
    }

    public Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions) {
        return committed(partitions, answerTime());
    }

    public Map<TopicPartition, OffsetAndMetadata> committed(
            Set<TopicPartition> partitions, Duration most) {
        return ask(
                most,
                () -> {
                    Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
                    partitions.forEach(
                            p -> committed.put(p, cluster.group(group()).offsets().get(p)));
                    return committed;
                });
    }

    public ConsumerGroupMetadata groupMetadata() {
        group();
        return membership == null
                ? settings.metadata(ConsumerSettings.NO_GENERATION, "")
                : time.locked(membership::metadata);
    }

    // ---- lookups ----

    public List<PartitionInfo> partitionsFor(String topic) {
        return partitionsFor(topic, answerTime());
    }

    public List<PartitionInfo> partitionsFor(String topic, Duration most) {
        return time.locked(() -> {
            if (cluster.isUp() || !known.containsKey(topic)) {
                known.put(topic, ask(most, () -> describe(topic)));
            }
            return known.get(topic);
        });
    }

    public Map<String, List<PartitionInfo>> listTopics(Duration most) {
        return ask(
                most,
                () ->
                        cluster.topics().keySet().stream()
                                .collect(Collectors.toMap(topic -> topic, this::describe)));
    }

    private List<PartitionInfo> describe(String topic) {
        Topic found = cluster.topics().get(topic);
        return found == null ? List.of() : found.describe(cluster.node);
    }

    public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions) {
        return beginningOffsets(partitions, answerTime());
    }

    public Map<TopicPartition, Long> beginningOffsets(
            Collection<TopicPartition> partitions, Duration most) {
        return askLeaders(partitions, most, (_, log) -> log.begin());
    }

    public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
        return endOffsets(partitions, answerTime());
    }

    public Map<TopicPartition, Long> endOffsets(
            Collection<TopicPartition> partitions, Duration most) {
        return askLeaders(partitions, most, (_, log) -> log.end());
    }

    public Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(
            Map<TopicPartition, Long> times) {
        return offsetsForTimes(times, answerTime());
    }

    public Map<TopicPartition, OffsetAndTimestamp> offsetsForTimes(
            Map<TopicPartition, Long> times, Duration most) {
        return askLeaders(
                times.keySet(), most, (partition, log) -> cluster.find(log, times.get(partition)));
    }

    private <T> Map<TopicPartition, T> askLeaders(
            Collection<TopicPartition> partitions,
            Duration most,
            BiFunction<TopicPartition, PartitionLog, T> question) {
        return ask(
                most,
                () -> {
                    Map<TopicPartition, T> answers = new HashMap<>();
                    partitions.forEach(p -> answers.put(p, question.apply(p, cluster.leader(p))));
                    return answers;
                });
    }

    // ---- closing ----

    public void close() {
        close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.DEFAULT));
    }

    public void close(Duration most) {
        close(CloseOptions.timeout(most));
    }

    public void close(CloseOptions options) {
        time.locked(() -> {
            closing = true; // the listener may commit
        });
        runCommitCallbacks();
        leave(
                switch (options.groupMembershipOperation()) {
                    case LEAVE_GROUP -> true;
                    case REMAIN_IN_GROUP -> false;
                    case DEFAULT -> settings.instance() == null;
                });
    }

    private void leave(boolean atOnce) {
        if (membership != null) {
            autoCommit();
            try {
                membership.giveUpAll();
            } finally {
                time.locked(() -> membership.leave(atOnce));
                membership = null;
            }
        }
    }
}
