package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The brokers' state: topics, groups and permissions. Guarded by the lock of its {@link Timeline}.
 */
final class Cluster {

    final Timeline time;
    final Node node = new Node(1, "simulated", 9092);
    final Set<AclBinding> acls = new HashSet<>();
    private final Map<String, Topic> topics = new TreeMap<>();
    private final Map<String, ConsumerGroup> groups = new TreeMap<>();
    private final List<Consumer<NewTopic>> policies = new ArrayList<>();
    private int brokers = 1;
    private boolean searchesWithinBatches = true;
    private long offsetRetentionMillis = Long.MAX_VALUE / 2;
    private boolean up = true;
    private boolean reportsTopicIds = true;
    private long topicsMade;

    Cluster(Timeline time) {
        this.time = time;
    }

    boolean isUp() {
        return up;
    }

    /** The brokers stop responding. */
    void stop() {
        up = false;
        time.changed();
    }

    /** Brokers answer again; all partitions have new leaders. */
    void start() {
        if (!up) {
            up = true;
            for (Topic topic : topics.values()) {
                topic.partitions().stream()
                        .filter(PartitionLog::isLed)
                        .forEach(PartitionLog::elect);
            }
            groups.values().forEach(ConsumerGroup::restarted);
            time.changed();
        }
    }

    /** Throws a retriable exception while the brokers are down. */
    void requireAnswer() {
        if (!up) {
            throw new DisconnectException("no broker answers");
        }
    }

    // ---- topics ----

    Map<String, Topic> topics() {
        requireAnswer();
        return topics;
    }

    /**
     * A topic.
     *
     * @throws UnknownTopicOrPartitionException if there is none
     */
    Topic topic(String name) {
        Topic topic = topics().get(name);
        if (topic == null) {
            throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
        }
        return topic;
    }

    /** The log of an existing partition, with or without a leader. */
    PartitionLog log(String topic, int partition) {
        return topics.get(topic).partitions().get(partition);
    }

    /**
     * The log of a partition, as its leader has it.
     *
     * @throws UnknownTopicOrPartitionException if there is none
     * @throws LeaderNotAvailableException if it has no leader
     */
    PartitionLog leader(TopicPartition partition) {
        List<PartitionLog> partitions = topic(partition.topic()).partitions();
        if (partition.partition() >= partitions.size()) {
            throw Errors.UNKNOWN_TOPIC_OR_PARTITION.exception();
        }
        PartitionLog log = partitions.get(partition.partition());
        if (!log.isLed()) {
            throw Errors.LEADER_NOT_AVAILABLE.exception();
        }
        return log;
    }

    /** How long groups remember offsets. */
    long offsetRetentionMillis() {
        return offsetRetentionMillis;
    }

    void offsetRetentionMillis(long millis) {
        offsetRetentionMillis = millis;
    }

    void reportTopicIds(boolean reports) {
        reportsTopicIds = reports;
    }

    Uuid reportedId(Topic topic) {
        return reportsTopicIds ? topic.id() : Uuid.ZERO_UUID;
    }

    void searchWithinBatches(boolean within) {
        searchesWithinBatches = within;
    }

    /**
     * Finds the first record of a time or later, as {@link PartitionLog#find} does.
     *
     * @return null if there is none
     */
    OffsetAndTimestamp find(PartitionLog log, long timestamp) {
        return log.find(timestamp, searchesWithinBatches);
    }

    /** Adds a check of new topics, which throws to refuse one. */
    void addPolicy(Consumer<NewTopic> policy) {
        policies.add(policy);
    }

    int brokers() {
        return brokers;
    }

    void brokers(int count) {
        brokers = count;
    }

    /**
     * Makes a topic.
     *
     * @throws TopicExistsException if there is one of this name
     */
    Topic create(NewTopic wanted, int partitions) {
        String name = wanted.name();
        if (topics().containsKey(name)) {
            throw new TopicExistsException("Topic '%s' already exists.".formatted(name));
        }
        int replicas = Math.max(1, wanted.replicationFactor());
        if (replicas > brokers) {
            throw Errors.INVALID_REPLICATION_FACTOR.exception();
        }
        policies.forEach(policy -> policy.accept(wanted));
        Map<String, String> configs = wanted.configs() == null ? Map.of() : wanted.configs();
        Topic topic = new Topic(name, new Uuid(1, ++topicsMade), partitions, replicas, configs);
        topics.put(name, topic);
        time.changed();
        return topic;
    }

    void delete(String topic) {
        topic(topic);
        topics.remove(topic);
        groups.values().forEach(group -> group.forget(topic));
        time.changed();
    }

    /** All topics as clients know them. */
    org.apache.kafka.common.Cluster metadata() {
        List<PartitionInfo> partitions = new ArrayList<>();
        topics.values().forEach(topic -> partitions.addAll(topic.describe(node)));
        return new org.apache.kafka.common.Cluster(
                "simulated", List.of(node), partitions, Set.of(), Set.of());
    }

    // ---- groups ----

    Map<String, ConsumerGroup> groups() {
        requireAnswer();
        return groups;
    }

    /** A group, which is created if it is missing. */
    ConsumerGroup group(String id) {
        return groups().computeIfAbsent(id, _ -> new ConsumerGroup(this));
    }

    /** An existing group, even while the brokers are down. */
    ConsumerGroup existingGroup(String id) {
        return groups.get(id);
    }

    /**
     * Authorizes a request about a group.
     *
     * @param user the caller; null for an anonymous one, which may do everything
     * @throws GroupAuthorizationException if access is denied
     */
    void requireDescribe(String user, String group) {
        for (AclBinding acl : acls) {
            if (acl.entry().permissionType() == AclPermissionType.DENY
                    && acl.entry().operation() == AclOperation.DESCRIBE
                    && acl.entry().principal().equals("User:" + user)
                    && acl.pattern().resourceType() == ResourceType.GROUP
                    && acl.pattern().name().equals(group)) {
                throw GroupAuthorizationException.forGroupId(group);
            }
        }
    }
}
