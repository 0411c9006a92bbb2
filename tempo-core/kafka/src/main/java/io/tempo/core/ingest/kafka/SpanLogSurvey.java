package io.tempo.core.ingest.kafka;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.UncheckedExecutionException;

import io.tempo.core.config.IngestConfig;

import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Asks Kafka about the span log when somebody wants to know: partitions, their offsets and owners,
 * and how far their consumer groups are. Between questions it has neither thread nor connection.
 * Thread-safe.
 */
public final class SpanLogSurvey {

    /** For all answers together. */
    private static final Duration ANSWER_TIME = Duration.ofSeconds(3);

    /** Who asks sooner again gets the same answer, so that Kafka is not asked at will. */
    private static final Duration KEPT = Duration.ofSeconds(1);

    /** Its answer never changes. */
    private record EpochQuestion(int partition, int leaderEpoch, OffsetAndMetadata position) {}

    /** Redactions ask again and again, and each question takes a new consumer. */
    private final Cache<EpochQuestion, Optional<OffsetAndMetadata>> divergences =
            CacheBuilder.newBuilder().maximumSize(4_096).build();

    private final KafkaClients clients;
    private final IngestConfig.Kafka kafka;
    private final Clock clock;
    private final ReentrantLock lock = new ReentrantLock();
    private LiveStoreGroups groups = LiveStoreGroups.NONE;
    private SpanLogStatus last = SpanLogStatus.UNKNOWN;
    private long askedNanos;

    /** Asks nothing yet. */
    public SpanLogSurvey(IngestConfig.Kafka kafka, Clock clock) {
        this(KafkaClients.REAL, kafka, clock);
    }

    /** The same with other clients. */
    public SpanLogSurvey(KafkaClients clients, IngestConfig.Kafka kafka, Clock clock) {
        this.clients = clients;
        this.kafka = kafka;
        this.clock = clock;
        this.askedNanos = System.nanoTime() - KEPT.toNanos();
    }

    /**
     * How things are, at most a second ago. Blocks for a few seconds while Kafka does not answer;
     * then it is what was known last, and says so.
     */
    public SpanLogStatus now() {
        lock.lock();
        try {
            if (System.nanoTime() - askedNanos >= KEPT.toNanos()) {
                last = ask();
                askedNanos = System.nanoTime();
            }
            return last;
        } finally {
            lock.unlock();
        }
    }

    /**
     * As {@link LogPositionCheck#intactUpTo}. Asks Kafka if the partition has had another leader since
     * the position was taken.
     *
     * @param partition from {@link #now}, with its end
     * @throws IOException if Kafka does not answer within a few seconds
     */
    public OffsetAndMetadata intactUpTo(
            SpanLogStatus.Partition partition, OffsetAndMetadata position) throws IOException {
        Optional<OffsetAndMetadata> divergence = Optional.empty();
        if (LogPositionCheck.hasNewLeader(position, partition.leaderEpoch())) {
            EpochQuestion question =
                    new EpochQuestion(partition.id(), partition.leaderEpoch().get(), position);
            try {
                divergence = divergences.get(question, () -> divergence(question));
            } catch (ExecutionException | UncheckedExecutionException e) {
                throw new IOException(
                        "cannot check whether partition %d has lost records: %s"
                                .formatted(partition.id(), SpanLogTopic.describe(e.getCause())),
                        e);
            }
        }
        return LogPositionCheck.intactUpTo(position, divergence, partition.end().orElseThrow());
    }

    private Optional<OffsetAndMetadata> divergence(EpochQuestion question) {
        Map<String, Object> settings = KafkaClientSettings.consumer(kafka);
        settings.put(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) ANSWER_TIME.toMillis());
        TopicPartition name = new TopicPartition(kafka.topic(), question.partition);
        Consumer<?, ?> consumer = clients.consumer(settings);
        try {
            consumer.assign(List.of(name));
            // The consumer compares epochs only once it knows the leader.
            consumer.endOffsets(List.of(name));
            return LogPositionCheck.divergence(consumer, name, question.position);
        } finally {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    private SpanLogStatus ask() {
        try (AdminSession session =
                new AdminSession(clients, KafkaClientSettings.admin(kafka, ANSWER_TIME))) {
            return ask(session.admin(), new Deadline(System.nanoTime() + ANSWER_TIME.toNanos()));
        } catch (ExecutionException | KafkaException e) {
            return without(SpanLogTopic.describe(e.getCause() == null ? e : e.getCause()));
        } catch (TimeoutException e) {
            return without(AdminSession.explainTimeout(clients, kafka));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return without("interrupted");
        }
    }

    private SpanLogStatus without(String problem) {
        return last.with(
                "cannot query the span log (topic %s at %s): %s"
                        .formatted(kafka.topic(), String.join(",", kafka.address()), problem));
    }

    /** All answers are to be there at a time. */
    private record Deadline(long nanos) implements LiveStoreGroups.Answers {

        @Override
        public <T> T get(KafkaFuture<T> answer)
                throws ExecutionException, TimeoutException, InterruptedException {
            return answer.get(Math.max(0, nanos - System.nanoTime()), TimeUnit.NANOSECONDS);
        }

        /** Nothing if there is no answer, for reasons of its own or in time. */
        <T> Optional<T> find(KafkaFuture<T> answer) throws InterruptedException {
            try {
                return Optional.of(get(answer));
            } catch (ExecutionException | TimeoutException e) {
                return Optional.empty();
            }
        }
    }

    private SpanLogStatus ask(Admin admin, Deadline deadline)
            throws ExecutionException, TimeoutException, InterruptedException {
        Instant asked = clock.instant();
        int count =
                deadline.get(admin.describeTopics(List.of(kafka.topic())).allTopicNames())
                        .get(kafka.topic())
                        .partitions()
                        .size();
        List<TopicPartition> partitions = new ArrayList<>();
        for (int p = 0; p < count; p++) {
            partitions.add(new TopicPartition(kafka.topic(), p));
        }
        ListOffsetsResult begins = offsets(admin, partitions, OffsetSpec.earliest());
        ListOffsetsResult ends = offsets(admin, partitions, OffsetSpec.latest());
        groups = LiveStoreGroups.describe(admin, kafka, groups, deadline);
        Map<String, Map<TopicPartition, OffsetAndMetadata>> committed =
                committed(admin, partitions, deadline);
        PartitionOwnership owners = groups.ownership(count);
        List<SpanLogStatus.Partition> found = new ArrayList<>();
        for (TopicPartition partition : partitions) {
            List<SpanLogStatus.Progress> progress = new ArrayList<>();
            committed.forEach(
                    (group, offsets) -> progress.add(new SpanLogStatus.Progress(group, Optional.ofNullable(offsets.get(partition)))));
            Optional<ListOffsetsResultInfo> end = deadline.find(ends.partitionResult(partition));
            found.add(
                    new SpanLogStatus.Partition(
                            partition.partition(),
                            offset(deadline.find(begins.partitionResult(partition))),
                            offset(end),
                            end.flatMap(ListOffsetsResultInfo::leaderEpoch),
                            owners.of(partition.partition()),
                            progress));
        }
        return new SpanLogStatus(found, groups.all(), asked, Optional.empty());
    }

    private static ListOffsetsResult offsets(
            Admin admin, List<TopicPartition> partitions, OffsetSpec which) {
        Map<TopicPartition, OffsetSpec> questions = new HashMap<>();
        partitions.forEach(partition -> questions.put(partition, which));
        return admin.listOffsets(questions);
    }

    private static OptionalLong offset(Optional<ListOffsetsResultInfo> found) {
        return found.stream().mapToLong(ListOffsetsResultInfo::offset).findAny();
    }

    /** Not everybody makes metrics. */
    private static boolean isUsed(Map<TopicPartition, OffsetAndMetadata> offsets) {
        return offsets.values().stream().anyMatch(Objects::nonNull);
    }

    /** What each group has committed, the block-builders' first; without those that do not tell. */
    private Map<String, Map<TopicPartition, OffsetAndMetadata>> committed(
            Admin admin, List<TopicPartition> partitions, Deadline deadline)
            throws InterruptedException {
        Map<String, ListConsumerGroupOffsetsSpec> questions = new LinkedHashMap<>();
        ListConsumerGroupOffsetsSpec all =
                new ListConsumerGroupOffsetsSpec().topicPartitions(partitions);
        questions.put(ConsumerGroups.blockBuilders(kafka), all);
        new TreeSet<>(groups.members().keySet()).forEach(group -> questions.put(group, all));
        String generators = ConsumerGroups.metricsGenerators(kafka);
        questions.put(generators, all);
        ListConsumerGroupOffsetsResult answers = admin.listConsumerGroupOffsets(questions);
        Map<String, Map<TopicPartition, OffsetAndMetadata>> committed = new LinkedHashMap<>();
        for (String group : questions.keySet()) {
            deadline.find(answers.partitionsToOffsetAndMetadata(group))
                    .filter(offsets -> !group.equals(generators) || isUsed(offsets))
                    .ifPresent(offsets -> committed.put(group, offsets));
        }
        return committed;
    }
}
