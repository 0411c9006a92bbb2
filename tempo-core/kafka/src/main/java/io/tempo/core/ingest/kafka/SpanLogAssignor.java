package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClients;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * Applies Kafka's cooperative sticky assignment separately to the partitions that distributors
 * write to and to the spare ones. Otherwise one member could get all active partitions. Used by the
 * thread of its consumer, which creates it.
 */
public final class SpanLogAssignor implements ConsumerPartitionAssignor, Configurable {

    private static final Logger LOG = LoggerFactory.getLogger(SpanLogAssignor.class);
    private static final String KAFKA = "tempo.ingest.kafka";

    private IngestConfig.Kafka kafka;

    /**
     * Adds to a consumer's settings that it is a member of its group by a name that stays
     * (KIP-345), and that others read on while one comes or goes.
     */
    public static void join(
            Map<String, Object> consumer, IngestConfig.Kafka kafka, String instance) {
        consumer.put(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, instance);
        consumer.put(KAFKA, kafka);
        // A group uses the second while it has members of Tempo, of 0.12, or of another name().
        consumer.put(
                ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
                List.of(SpanLogAssignor.class, CooperativeStickyAssignor.class));
    }

    @Override
    public void configure(Map<String, ?> settings) {
        kafka = (IngestConfig.Kafka) settings.get(KAFKA);
    }

    @Override
    public String name() {
        // Brokers rebalance at the restart of a static member only if the name changes.
        return "tempo-span-log-" + kafka.writePartitions();
    }

    @Override
    public List<RebalanceProtocol> supportedProtocols() {
        return List.of(RebalanceProtocol.COOPERATIVE);
    }

    @Override
    public GroupAssignment assign(Cluster cluster, GroupSubscription group) {
        int partitions = cluster.partitionsForTopic(kafka.topic()).size();
        return assign(
                cluster, group, SpanLogTopic.used(kafka, partitions, withRecords(partitions)));
    }

    /** Asks the brokers, if it matters. */
    private int withRecords(int partitions) {
        if (partitions <= SpanLogTopic.MAX_WITHOUT_SPARES || kafka.writePartitions() > 0) {
            return 0;
        }
        try (AdminSession session = new AdminSession(KafkaClients.REAL, kafka)) {
            return SpanLogTopic.awaitLeaders(session.admin(), kafka);
        } catch (ExecutionException | TimeoutException | KafkaException e) {
            LOG.warn(
                    "cannot find the partitions in use, so they may be spread unevenly: {}",
                    e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return 0;
    }

    GroupAssignment assign(Cluster cluster, GroupSubscription group, int used) {
        int partitions = cluster.partitionsForTopic(kafka.topic()).size();
        boolean hasOtherTopics = cluster.topics().size() > 1;
        if (used >= partitions || hasOtherTopics) {
            return new CooperativeStickyAssignor().assign(cluster, group);
        }
        Map<String, Assignment> assigned = new HashMap<>();
        assignRange(cluster, group, 0, used, assigned);
        assignRange(cluster, group, used, partitions, assigned);
        return new GroupAssignment(assigned);
    }

    /** Kafka's assignor sees the partitions from {@code from} up to {@code to} as a whole topic. */
    private void assignRange(
            Cluster cluster,
            GroupSubscription group,
            int from,
            int to,
            Map<String, Assignment> all) {
        List<PartitionInfo> range = new ArrayList<>();
        for (PartitionInfo p : cluster.partitionsForTopic(kafka.topic())) {
            if (p.partition() >= from && p.partition() < to) {
                range.add(
                        new PartitionInfo(
                                p.topic(),
                                p.partition() - from,
                                p.leader(),
                                p.replicas(),
                                p.inSyncReplicas()));
            }
        }
        Map<String, Subscription> members = new HashMap<>();
        group.groupSubscription()
                .forEach((id, member) -> members.put(id, inRange(member, from, to)));
        new CooperativeStickyAssignor()
                .assign(
                        new Cluster(null, cluster.nodes(), range, Set.of(), Set.of()),
                        new GroupSubscription(members))
                .groupAssignment()
                .forEach((id, part) ->
                        all.computeIfAbsent(id, _ -> new Assignment(new ArrayList<>()))
                                .partitions()
                                .addAll(shifted(part.partitions(), from)));
    }

    private static Subscription inRange(Subscription member, int from, int to) {
        List<TopicPartition> owned =
                member.ownedPartitions().stream()
                        .filter(p -> p.partition() >= from && p.partition() < to)
                        .toList();
        Subscription part =
                new Subscription(
                        member.topics(),
                        null,
                        shifted(owned, -from),
                        member.generationId().orElse(-1),
                        member.rackId());
        part.setGroupInstanceId(member.groupInstanceId());
        return part;
    }

    private static List<TopicPartition> shifted(List<TopicPartition> partitions, int by) {
        return partitions.stream()
                .map(p -> new TopicPartition(p.topic(), p.partition() + by))
                .toList();
    }
}
