package io.tempo.core.ingest.kafka;

import com.google.common.collect.Maps;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.ingest.kafka.client.StaleLeaderCheck;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.RetriableException;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Queries Kafka about the span log: its topic, the offsets of partitions, and its consumer groups.
 * Methods block, and throw the exceptions of Kafka's clients: a {@link RetriableException} where a
 * retry may help. Thread-safe.
 */
public final class SpanLogAdmin implements AutoCloseable {

    private static final String NO_BROKER = "no broker is reachable";

    private static final Duration ANSWER = Duration.ofSeconds(15);

    /** The timeout of periodic requests, which is short because other work waits for them. */
    private static final Duration POLLED = Duration.ofSeconds(3);

    /** How long a partition's leader is waited for, while the other partitions wait too. */
    private static final int LEADER_MILLIS = 2_000;

    private final IngestConfig.Kafka kafka;
    private final KafkaClients clients;
    private final BrokerConnectivity contact;
    private final TopicCheck check;
    private Admin admin;
    private Optional<StaleLeaderCheck> leaders = Optional.empty();
    private boolean closed;
    private volatile SpanLogTopic topic;

    /** Connects on first use. */
    public SpanLogAdmin(IngestConfig.Kafka kafka, KafkaClients clients) {
        this(kafka, clients, System::nanoTime);
    }

    /** Creates the client with a custom monotonic clock. */
    public SpanLogAdmin(IngestConfig.Kafka kafka, KafkaClients clients, LongSupplier nanoTime) {
        this.kafka = kafka;
        this.clients = clients;
        this.contact = new BrokerConnectivity(String.join(",", kafka.address()), nanoTime);
        this.check = new TopicCheck(kafka, nanoTime);
    }

    /** Why the recent requests have reached no broker; empty if one has. Does not block. */
    Optional<String> lostContact() {
        return contact.problem();
    }

    /** Receives the offsets of partitions as they arrive. */
    @FunctionalInterface
    public interface Offsets {
        void accept(int partition, long offset);
    }

    /** Created on first use, because that fails while the brokers' names do not resolve. */
    private synchronized Admin admin() {
        if (closed) {
            throw new KafkaException("the admin client is closed");
        }
        if (admin == null) {
            try {
                admin = clients.admin(KafkaClientSettings.admin(kafka, ANSWER));
            } catch (KafkaException e) {
                contact.failed(SpanLogTopic.describe(e.getCause() == null ? e : e.getCause()));
                throw e;
            }
        }
        return admin;
    }

    private synchronized Optional<StaleLeaderCheck> leaders() {
        if (leaders.isEmpty() && !closed) {
            leaders = clients.leaderCheck(KafkaClientSettings.admin(kafka, ANSWER));
        }
        return leaders;
    }

    /** Makes the next call start from the configured addresses, because brokers may have moved. */
    private synchronized void renew() {
        if (admin != null && !closed) {
            admin.close(Duration.ZERO);
            admin = null;
        }
    }

    // ---- the topic ----

    /** Creates the topic if it is missing; see {@link SpanLogTopic#ensure}. */
    public SpanLogTopic ensureTopic() throws InterruptedException {
        SpanLogTopic found = topic(SpanLogTopic::ensure);
        check.runIfDue(admin(), found);
        return found;
    }

    /** Describes the topic. */
    public SpanLogTopic askTopic() throws InterruptedException {
        return topic(SpanLogTopic::find);
    }

    private interface TopicQuestion {
        SpanLogTopic ask(Admin admin, IngestConfig.Kafka kafka)
                throws ExecutionException, TimeoutException, InterruptedException;
    }

    private SpanLogTopic topic(TopicQuestion question) throws InterruptedException {
        try {
            SpanLogTopic found = question.ask(admin(), kafka);
            topic = found;
            contact.responded();
            return found;
        } catch (ExecutionException e) {
            renew();
            throw failure(e);
        } catch (TimeoutException e) {
            renew();
            throw noAnswer(e);
        }
    }

    /**
     * The topic's id at the last lookup; null before the first. It changes when the topic is
     * recreated.
     */
    public Uuid topic() {
        SpanLogTopic known = topic;
        return known == null ? null : known.id();
    }

    /** The topic's number of partitions at the last lookup; 0 before the first. */
    public int partitions() {
        SpanLogTopic known = topic;
        return known == null ? 0 : known.partitions();
    }

    // ---- offsets ----

    /**
     * Offsets after the last records. Partitions whose leaders do not answer, or that have none,
     * are left out.
     */
    public Map<Integer, Long> ends(Collection<Integer> partitions) throws InterruptedException {
        return Maps.transformValues(endsWithEpochs(partitions), OffsetAndMetadata::offset);
    }

    /**
     * Returns the end offsets like {@link #ends}, with the leaders' epochs where the brokers report
     * them.
     */
    public Map<Integer, OffsetAndMetadata> endsWithEpochs(Collection<Integer> partitions)
            throws InterruptedException {
        return collect(ask(partitions, OffsetSpec.latest()));
    }

    /** Offsets of the first records that have not been deleted; else as {@link #ends}. */
    public Map<Integer, Long> beginnings(Collection<Integer> partitions)
            throws InterruptedException {
        return Maps.transformValues(
                collect(ask(partitions, OffsetSpec.earliest())), OffsetAndMetadata::offset);
    }

    /**
     * Reports each end offset as soon as it is known, on any thread, so that a partition without a
     * leader delays no other. The offset of a leader that may have been replaced is left out, since
     * it says nothing about the records that its successor has acknowledged.
     *
     * @return whether any leader has responded
     */
    public boolean tellEnds(Collection<Integer> partitions, Offsets answers)
            throws InterruptedException {
        Map<TopicPartition, KafkaFuture<OffsetAndMetadata>> asked =
                ask(partitions, OffsetSpec.latest());
        Optional<StaleLeaderCheck> leaders = leaders();
        Map<Integer, Integer> epochs =
                leaders.isPresent()
                        ? leaders.get().epochs(kafka.topic(), partitions)
                        : Maps.toMap(partitions, _ -> -1);
        for (Map.Entry<TopicPartition, KafkaFuture<OffsetAndMetadata>> partition :
                asked.entrySet()) {
            int number = partition.getKey().partition();
            Integer epoch = epochs.get(number);
            KafkaFuture<OffsetAndMetadata> _ =
                    partition
                            .getValue()
                            .whenComplete((end, failure) -> {
                                if (failure == null
                                        && epoch != null
                                        && end.leaderEpoch().orElse(epoch) >= epoch) {
                                    answers.accept(number, end.offset());
                                }
                            });
        }
        return !collect(asked).isEmpty();
    }

    private Map<TopicPartition, KafkaFuture<OffsetAndMetadata>> ask(
            Collection<Integer> partitions, OffsetSpec spec) {
        if (partitions.isEmpty()) {
            return Map.of();
        }
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        partitions.forEach(p -> asked.put(new TopicPartition(kafka.topic(), p), spec));
        ListOffsetsResult answers =
                admin().listOffsets(asked, new ListOffsetsOptions().timeoutMs(LEADER_MILLIS));
        Map<TopicPartition, KafkaFuture<OffsetAndMetadata>> offsets = new HashMap<>();
        asked.keySet()
                .forEach(p ->
                        offsets.put(
                                p, answers.partitionResult(p).thenApply(SpanLogAdmin::withEpoch)));
        return Collections.unmodifiableMap(offsets);
    }

    private static OffsetAndMetadata withEpoch(ListOffsetsResult.ListOffsetsResultInfo found) {
        return new OffsetAndMetadata(found.offset(), found.leaderEpoch(), "");
    }

    private Map<Integer, OffsetAndMetadata> collect(
            Map<TopicPartition, KafkaFuture<OffsetAndMetadata>> asked) throws InterruptedException {
        Map<Integer, OffsetAndMetadata> found = new HashMap<>();
        for (Map.Entry<TopicPartition, KafkaFuture<OffsetAndMetadata>> partition :
                asked.entrySet()) {
            try {
                found.put(
                        partition.getKey().partition(),
                        partition.getValue().get(ANSWER.toMillis(), TimeUnit.MILLISECONDS));
                contact.responded();
            } catch (TimeoutException e) {
                throw noAnswer(e);
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RetriableException)) {
                    throw failure(e);
                }
            }
        }
        return found;
    }

    // ---- groups ----

    /**
     * A group's committed offsets; empty if there is no such group. Callers poll this, so its
     * timeout is short.
     */
    public Map<Integer, OffsetAndMetadata> committed(String group) throws InterruptedException {
        Map<TopicPartition, OffsetAndMetadata> committed;
        try {
            committed =
                    get(
                            admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata(),
                            POLLED);
        } catch (GroupIdNotFoundException e) {
            return Map.of();
        }
        Map<Integer, OffsetAndMetadata> offsets = new HashMap<>();
        committed.forEach((partition, offset) -> {
            if (offset != null && partition.topic().equals(kafka.topic())) {
                offsets.put(partition.partition(), offset);
            }
        });
        return Collections.unmodifiableMap(offsets);
    }

    /** The members of a group; empty if there is no such group. */
    public Collection<MemberDescription> members(String group) throws InterruptedException {
        return describe(group, ANSWER).map(ConsumerGroupDescription::members).orElse(List.of());
    }

    private Optional<ConsumerGroupDescription> describe(String group, Duration most)
            throws InterruptedException {
        try {
            return Optional.of(
                    get(
                            admin().describeConsumerGroups(List.of(group))
                                    .describedGroups()
                                    .get(group),
                            most));
        } catch (GroupIdNotFoundException e) {
            return Optional.empty();
        }
    }

    /**
     * Partitions that are assigned to no member; empty during a rebalance, or if there is no such
     * group.
     */
    Set<Integer> ownerless(String group) throws InterruptedException {
        ConsumerGroupDescription described = describe(group, POLLED).orElse(null);
        if (described == null || described.groupState() != GroupState.STABLE) {
            return Set.of();
        }
        Set<Integer> ownerless = new TreeSet<>();
        int partitions = askTopic().partitions();
        for (int p = 0; p < partitions; p++) {
            ownerless.add(p);
        }
        for (MemberDescription member : described.members()) {
            member.assignment()
                    .topicPartitions()
                    .forEach(partition -> ownerless.remove(partition.partition()));
        }
        return Collections.unmodifiableSet(ownerless);
    }

    /** Removes the static membership of an instance, whether or not it is running. */
    public void removeMember(String group, String instance) throws InterruptedException {
        try {
            get(
                    admin().removeMembersFromConsumerGroup(
                                    group,
                                    new RemoveMembersFromConsumerGroupOptions(
                                            Set.of(new MemberToRemove(instance))))
                            .all(),
                    ANSWER);
        } catch (GroupIdNotFoundException e) {
            // it is not a member
        }
    }

    private <T> T get(KafkaFuture<T> answer, Duration most) throws InterruptedException {
        try {
            T response = answer.get(most.toMillis(), TimeUnit.MILLISECONDS);
            contact.responded();
            return response;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RetriableException) {
                renew();
            }
            throw failure(e);
        } catch (TimeoutException e) {
            renew();
            throw noAnswer(e);
        }
    }

    private KafkaException noAnswer(TimeoutException e) {
        // A wrong address shows before the first response. Later, the caller may be in a hurry.
        String reason = topic == null ? AdminSession.explainTimeout(clients, kafka) : NO_BROKER;
        contact.failed(reason);
        return new org.apache.kafka.common.errors.TimeoutException(reason, e);
    }

    private KafkaException failure(ExecutionException e) {
        switch (e.getCause()) {
            case org.apache.kafka.common.errors.TimeoutException _, DisconnectException _ ->
                    contact.failed(NO_BROKER);
            case AuthenticationException refused -> contact.failed(SpanLogTopic.describe(refused));
            case ApiException _ -> contact.responded();
            default -> {}
        }
        return e.getCause() instanceof KafkaException known
                ? known
                : new KafkaException(e.getCause());
    }

    /** Closes the client without waiting for pending calls. */
    @Override
    public synchronized void close() {
        closed = true;
        leaders.ifPresent(StaleLeaderCheck::close);
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }
}
