package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.admin.AbstractOptions;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreatePartitionsResult;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.CreateTopicsResult.TopicMetadataAndConfig;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.DeleteRecordsResult;
import org.apache.kafka.clients.admin.DeleteTopicsOptions;
import org.apache.kafka.clients.admin.DeleteTopicsResult;
import org.apache.kafka.clients.admin.DeletedRecords;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.ListTopicsResult;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TopicListing;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Implements the supported topic methods of Kafka's admin client; {@link ClientProxy} calls them.
 */
class SimulatedAdmin implements SimulatedClient {

    final Cluster cluster;
    private final AdminQuestions questions;
    private final String clientId;

    SimulatedAdmin(Cluster cluster, Map<String, Object> settings) {
        this.cluster = cluster;
        Map<String, Object> all = AdminClientConfig.configDef().parse(settings);
        this.clientId = (String) all.get(AdminClientConfig.CLIENT_ID_CONFIG);
        this.questions =
                new AdminQuestions(
                        cluster, (int) all.get(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG));
    }

    @Override
    public boolean isCalled(String name) {
        return name.equals(clientId);
    }

    @Override
    public String clientId() {
        return clientId;
    }

    @Override
    public void kill() {
        questions.end();
    }

    public void close(Duration most) {
        cluster.time.locked(questions::end);
    }

    /** Makes one request for each item. */
    final <K, V> Map<K, KafkaFuture<V>> each(
            Collection<K> keys, AbstractOptions<?> options, Function<K, V> question) {
        Map<K, KafkaFuture<V>> answers = new HashMap<>();
        keys.forEach(key -> answers.put(key, one(options, () -> question.apply(key))));
        return answers;
    }

    final <T> KafkaFuture<T> one(AbstractOptions<?> options, Supplier<T> question) {
        return questions.ask(options, question);
    }

    // ---- topics ----

    public CreateTopicsResult createTopics(
            Collection<NewTopic> topics, CreateTopicsOptions options) {
        Map<String, NewTopic> byName = new HashMap<>();
        topics.forEach(topic -> byName.put(topic.name(), topic));
        return AdminResults.make(
                CreateTopicsResult.class,
                each(byName.keySet(), options, name -> create(byName.get(name))));
    }

    private TopicMetadataAndConfig create(NewTopic wanted) {
        int partitions =
                wanted.replicasAssignments() == null
                        ? Math.max(1, wanted.numPartitions())
                        : wanted.replicasAssignments().size();
        Topic topic = cluster.create(wanted, partitions);
        return new TopicMetadataAndConfig(topic.id(), partitions, 1, null);
    }

    public DeleteTopicsResult deleteTopics(TopicCollection topics, DeleteTopicsOptions options) {
        Map<String, KafkaFuture<Void>> answers =
                each(
                        names(topics),
                        options,
                        name -> {
                            AdminQuestions.atOnce(() -> cluster.topic(name));
                            cluster.delete(name);
                            return null;
                        });
        return AdminResults.make(DeleteTopicsResult.class, null, answers);
    }

    private static Collection<String> names(TopicCollection topics) {
        if (topics instanceof TopicCollection.TopicNameCollection named) {
            return named.topicNames();
        }
        throw new UnsupportedOperationException("the simulated Kafka finds topics by name only");
    }

    public CreatePartitionsResult createPartitions(
            Map<String, NewPartitions> wanted, CreatePartitionsOptions options) {
        Map<String, KafkaFuture<Void>> answers =
                each(
                        wanted.keySet(),
                        options,
                        name -> {
                            AdminQuestions.atOnce(() -> cluster.topic(name))
                                    .grow(wanted.get(name).totalCount());
                            cluster.time.changed();
                            return null;
                        });
        return AdminResults.make(CreatePartitionsResult.class, answers);
    }

    public ListTopicsResult listTopics(ListTopicsOptions options) {
        KafkaFuture<Map<String, TopicListing>> answer =
                one(
                        options,
                        () -> {
                            Map<String, TopicListing> listings = new HashMap<>();
                            cluster.topics()
                                    .forEach((name, topic) ->
                                            listings.put(
                                                    name,
                                                    new TopicListing(name, topic.id(), false)));
                            return listings;
                        });
        return AdminResults.make(ListTopicsResult.class, answer);
    }

    public DescribeTopicsResult describeTopics(
            TopicCollection topics, DescribeTopicsOptions options) {
        Map<String, KafkaFuture<TopicDescription>> answers =
                each(
                        names(topics),
                        options,
                        name -> describe(AdminQuestions.atOnce(() -> cluster.topic(name))));
        return AdminResults.make(DescribeTopicsResult.class, null, answers);
    }

    private TopicDescription describe(Topic topic) {
        List<TopicPartitionInfo> partitions =
                topic.describe(cluster.node).stream().map(SimulatedAdmin::describe).toList();
        return new TopicDescription(
                topic.name(), false, partitions, Set.of(), cluster.reportedId(topic));
    }

    private static TopicPartitionInfo describe(PartitionInfo partition) {
        return new TopicPartitionInfo(
                partition.partition(),
                partition.leader(),
                List.of(partition.replicas()),
                List.of(partition.inSyncReplicas()));
    }

    public DescribeConfigsResult describeConfigs(
            Collection<ConfigResource> topics, DescribeConfigsOptions options) {
        return AdminResults.make(DescribeConfigsResult.class, each(topics, options, this::config));
    }

    private Config config(ConfigResource topic) {
        return new Config(
                AdminQuestions.atOnce(() -> cluster.topic(topic.name()))
                        .configs()
                        .entrySet()
                        .stream()
                        .map(setting -> new ConfigEntry(setting.getKey(), setting.getValue()))
                        .toList());
    }

    public DescribeClusterResult describeCluster(DescribeClusterOptions options) {
        KafkaFuture<Collection<Node>> nodes =
                one(options, () -> Collections.nCopies(cluster.brokers(), cluster.node));
        KafkaFuture<Node> controller = one(options, () -> cluster.node);
        KafkaFuture<String> id =
                one(options, () -> cluster.metadata().clusterResource().clusterId());
        KafkaFuture<Set<AclOperation>> operations = one(options, Set::of);
        return AdminResults.make(DescribeClusterResult.class, nodes, controller, id, operations);
    }

    // ---- records ----

    public DeleteRecordsResult deleteRecords(
            Map<TopicPartition, RecordsToDelete> wanted, DeleteRecordsOptions options) {
        return new DeleteRecordsResult(
                each(
                        wanted.keySet(),
                        options,
                        partition -> {
                            PartitionLog log = cluster.leader(partition);
                            log.deleteBefore(wanted.get(partition).beforeOffset());
                            cluster.time.changed();
                            return new DeletedRecords(log.begin());
                        }));
    }

    public ListOffsetsResult listOffsets(
            Map<TopicPartition, OffsetSpec> wanted, ListOffsetsOptions options) {
        return new ListOffsetsResult(
                each(
                        wanted.keySet(),
                        options,
                        partition -> offset(cluster.leader(partition), wanted.get(partition))));
    }

    private ListOffsetsResultInfo offset(PartitionLog log, OffsetSpec wanted) {
        Optional<Integer> epoch = Optional.of(log.epoch());
        return switch (wanted) {
            case OffsetSpec.EarliestSpec _ -> new ListOffsetsResultInfo(log.begin(), -1, epoch);
            case OffsetSpec.LatestSpec _ -> new ListOffsetsResultInfo(log.end(), -1, epoch);
            case OffsetSpec.MaxTimestampSpec _ -> info(log.latest());
            case OffsetSpec.TimestampSpec at -> info(cluster.find(log, AdminResults.timestamp(at)));
            default -> throw new UnsupportedOperationException("offsets by " + wanted.getClass());
        };
    }

    private static ListOffsetsResultInfo info(OffsetAndTimestamp found) {
        return found == null
                ? new ListOffsetsResultInfo(-1, -1, Optional.empty())
                : new ListOffsetsResultInfo(found.offset(), found.timestamp(), found.leaderEpoch());
    }
}
