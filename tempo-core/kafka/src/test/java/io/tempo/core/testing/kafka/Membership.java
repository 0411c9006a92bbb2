package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.RebalanceProtocol;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownMemberIdException;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * A consumer's group membership. It advances step by step during polls, and never blocks.
 * Heartbeats need no thread: the coordinator learns at once when they stop.
 */
final class Membership {

    private final Cluster cluster;
    private final ConsumerSettings settings;
    private final FetchPositions positions;
    private final Supplier<Set<String>> subscribed;
    private final ConsumerRebalanceListener listener;
    private final Runnable autoCommit;
    private final boolean cooperative;

    /** Those with which it has joined last. */
    private Set<String> topics;

    private String memberId = "";
    private int generation = ConsumerSettings.NO_GENERATION;
    private boolean rejoin = true;

    /** Whether the listener knows that all join again. */
    private boolean prepared;

    /** Whether it has joined and waits for the others. */
    private boolean sent;

    /** Partitions of each topic when this member shared them out; null if another did. */
    private Map<String, Integer> sharedOut;

    private long polledMillis;
    private boolean polling;
    private boolean gone;

    /**
     * @param subscribed gives the topics, which change if they are given by a pattern
     * @param autoCommit is done before partitions are given away
     */
    Membership(
            Cluster cluster,
            ConsumerSettings settings,
            FetchPositions positions,
            Supplier<Set<String>> subscribed,
            ConsumerRebalanceListener listener,
            Runnable autoCommit) {
        this.cluster = cluster;
        this.settings = settings;
        this.positions = positions;
        this.subscribed = subscribed;
        this.topics = cluster.time.locked(subscribed);
        this.listener = listener;
        this.autoCommit = autoCommit;
        this.cooperative =
                settings.assignors().stream()
                        .allMatch(a ->
                                a.supportedProtocols().contains(RebalanceProtocol.COOPERATIVE));
    }

    Set<String> topics() {
        return topics;
    }

    ConsumerGroupMetadata metadata() {
        return settings.metadata(generation, memberId);
    }

    private ConsumerGroup group() {
        return cluster.group(settings.group());
    }

    // ---- joining ----

    /**
     * Advances as far as possible without waiting.
     *
     * @return the callback to run without the lock, before this is called again; null if there is
     *     nothing
     * @throws FencedInstanceIdException if another has joined by the name of this instance
     */
    Runnable advance() {
        if (gone) {
            throw new KafkaException("the process of %s was killed".formatted(settings.clientId()));
        }
        if (!cluster.isUp()) {
            return null;
        }
        if (generation >= 0 && !sent) {
            heartbeat();
        }
        if (!rejoin) {
            return null;
        }
        if (!prepared) {
            prepared = true;
            return this::prepare;
        }
        try {
            if (!sent) {
                memberId = group().join(memberId, joining());
                sent = true;
            }
            ConsumerGroup.Joined joined = group().joined(memberId, settings.instance());
            return joined == null ? null : () -> complete(joined);
        } catch (UnknownMemberIdException e) {
            reset("");
            return advance();
        }
    }

    private void heartbeat() {
        try {
            group().heartbeat(memberId, settings.instance(), generation);
            rejoin |= !topics.equals(subscribed.get());
            rejoin |= sharedOut != null && !sharedOut.equals(partitionCounts());
        } catch (RebalanceInProgressException e) {
            rejoin = true;
        } catch (IllegalGenerationException e) {
            reset(memberId);
        } catch (UnknownMemberIdException e) {
            reset("");
        }
    }

    /** Its partitions belong to other members by now. */
    private void reset(String newMemberId) {
        memberId = newMemberId;
        generation = ConsumerSettings.NO_GENERATION;
        rejoin = true;
        prepared = false;
        sent = false;
    }

    private Map<String, Integer> partitionCounts() {
        Map<String, Integer> counts = new TreeMap<>();
        for (String topic : topics) {
            Topic found = cluster.topics().get(topic);
            counts.put(topic, found == null ? 0 : found.partitions().size());
        }
        return counts;
    }

    private ConsumerGroup.Join joining() {
        topics = subscribed.get();
        Map<String, Subscription> subscriptions = new LinkedHashMap<>();
        for (ConsumerPartitionAssignor assignor : settings.assignors()) {
            subscriptions.put(
                    assignor.name(),
                    new Subscription(
                            List.copyOf(topics),
                            assignor.subscriptionUserData(topics),
                            List.copyOf(positions.assigned()),
                            generation,
                            Optional.empty()));
        }
        return new ConsumerGroup.Join(
                settings.instance(),
                settings.clientId(),
                settings.sessionMillis(),
                settings.maxPollMillis(),
                settings.assignors(),
                subscriptions);
    }

    /** Revokes the partitions that it does not keep. */
    private void prepare() {
        Set<TopicPartition> owned = cluster.time.locked(positions::assigned);
        if (generation < 0) {
            if (!owned.isEmpty()) {
                giveUp(Set.of(), () -> listener.onPartitionsLost(owned));
            }
            return;
        }
        autoCommit.run();
        if (!cooperative) {
            giveUp(Set.of(), () -> listener.onPartitionsRevoked(owned));
        }
    }

    private void giveUp(Set<TopicPartition> left, Runnable callback) {
        RuntimeException failure = call(callback);
        cluster.time.locked(() -> positions.assign(left));
        throwIf(failure);
    }

    private void complete(ConsumerGroup.Joined joined) {
        Set<TopicPartition> assigned = new HashSet<>(joined.assignment().partitions());
        List<TopicPartition> revoked = new ArrayList<>();
        List<TopicPartition> added = new ArrayList<>(assigned);
        cluster.time.locked(() -> {
            revoked.addAll(positions.assigned());
            added.removeAll(revoked);
            revoked.removeAll(assigned);
            generation = joined.generation();
            rejoin = !revoked.isEmpty(); // so that others get them
            prepared = false;
            sent = false;
            sharedOut = joined.leads() ? partitionCounts() : null;
            watchPolls();
        });
        RuntimeException failure =
                revoked.isEmpty() ? null : call(() -> listener.onPartitionsRevoked(revoked));
        cluster.time.locked(() -> positions.assign(assigned));
        settings.assignors().stream()
                .filter(a -> a.name().equals(joined.protocol()))
                .forEach(a -> a.onAssignment(joined.assignment(), metadata()));
        RuntimeException second = call(() -> listener.onPartitionsAssigned(added));
        throwIf(failure == null ? second : failure);
    }

    /** Calls the listener; returns the exception that it throws. */
    private static RuntimeException call(Runnable callback) {
        try {
            callback.run();
            return null;
        } catch (RuntimeException e) {
            return e;
        }
    }

    private static void throwIf(RuntimeException failure) {
        if (failure instanceof KafkaException known) {
            throw known;
        }
        if (failure != null) {
            throw new KafkaException("User rebalance callback throws an error", failure);
        }
    }

    // ---- membership ----

    /** Forces a rebalance at the next polls. */
    void enforceRebalance() {
        rejoin = true;
    }

    /** The consumer polls, or has polled. */
    void polling(boolean now) {
        polling = now;
        polledMillis = cluster.time.millis();
    }

    /** A consumer that does not poll for too long leaves the group. */
    private void watchPolls() {
        int of = generation;
        long left = polledMillis + settings.maxPollMillis() - cluster.time.millis();
        cluster.time.schedule(
                polling ? settings.maxPollMillis() : Math.max(1, left),
                () -> {
                    if (gone || of != generation) {
                        return;
                    }
                    long since = cluster.time.millis() - polledMillis;
                    if (polling || since < settings.maxPollMillis() || !cluster.isUp()) {
                        watchPolls();
                        return;
                    }
                    end(settings.instance() == null);
                    reset("");
                });
    }

    /**
     * Commits offsets.
     *
     * @throws CommitFailedException if it is no member any more
     * @throws RebalanceInProgressException if it has to poll until it is one again
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (sent) {
            throw new RebalanceInProgressException(
                    "Offset commit cannot be completed since the consumer is undergoing a"
                            + " rebalance for auto partition assignment.");
        }
        if (generation < 0) {
            throw new CommitFailedException(
                    "Offset commit cannot be completed since the consumer is not part of an active"
                            + " group for auto partition assignment");
        }
        try {
            group().commit(memberId, settings.instance(), generation, offsets);
        } catch (UnknownMemberIdException e) {
            reset("");
            throw new CommitFailedException();
        } catch (IllegalGenerationException e) {
            reset(memberId);
            throw new CommitFailedException();
        }
    }

    // ---- leaving ----

    /** Tells the listener that all partitions go. */
    void giveUpAll() {
        Set<TopicPartition> owned = cluster.time.locked(positions::assigned);
        if (!owned.isEmpty()) {
            boolean lost = generation < 0;
            giveUp(
                    Set.of(),
                    () -> {
                        if (lost) {
                            listener.onPartitionsLost(owned);
                        } else {
                            listener.onPartitionsRevoked(owned);
                        }
                    });
        }
    }

    /**
     * Leaves the group.
     *
     * @param atOnce whether the group is told; otherwise it waits until the session has ended
     */
    void leave(boolean atOnce) {
        gone = true;
        end(atOnce);
    }

    private void end(boolean atOnce) {
        if (memberId.isEmpty()) {
            return;
        }
        ConsumerGroup group = cluster.existingGroup(settings.group());
        if (atOnce && cluster.isUp()) {
            group.leave(memberId);
        } else {
            group.silent(memberId);
        }
    }
}
