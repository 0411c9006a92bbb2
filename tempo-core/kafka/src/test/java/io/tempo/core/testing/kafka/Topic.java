package io.tempo.core.testing.kafka;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.TimestampType;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** A topic. A recreated topic of the same name is another object. */
final class Topic {

    private static final int DEFAULT_MAX_MESSAGE_BYTES = 1_048_588;

    private final String name;
    private final Uuid id;
    private final TimestampType timestampType;
    private final int replicaCount;
    private final Map<String, String> configs;
    private int maxMessageBytes;
    private final List<PartitionLog> partitions = new ArrayList<>();

    Topic(String name, Uuid id, int partitionCount, int replicas, Map<String, String> configs) {
        this.replicaCount = replicas;
        this.configs = Map.copyOf(configs);
        this.name = name;
        this.id = id;
        this.timestampType =
                TimestampType.forName(
                        configs.getOrDefault(
                                TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
                                TimestampType.CREATE_TIME.name));
        String most = configs.get(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
        this.maxMessageBytes = most == null ? DEFAULT_MAX_MESSAGE_BYTES : Integer.parseInt(most);
        grow(partitionCount);
    }

    void grow(int partitionCount) {
        while (partitions.size() < partitionCount) {
            partitions.add(new PartitionLog());
        }
    }

    String name() {
        return name;
    }

    Uuid id() {
        return id;
    }

    /** The settings that it was created with. */
    Map<String, String> configs() {
        return configs;
    }

    TimestampType timestampType() {
        return timestampType;
    }

    /** The size limit of a compressed batch. */
    int maxMessageBytes() {
        return maxMessageBytes;
    }

    void maxMessageBytes(int most) {
        maxMessageBytes = most;
    }

    List<PartitionLog> partitions() {
        return partitions;
    }

    /** As clients see it. */
    List<PartitionInfo> describe(Node broker) {
        Node[] replicas = Collections.nCopies(replicaCount, broker).toArray(Node[]::new);
        List<PartitionInfo> all = new ArrayList<>();
        for (int p = 0; p < partitions.size(); p++) {
            boolean led = partitions.get(p).isLed();
            all.add(
                    new PartitionInfo(
                            name,
                            p,
                            led ? broker : null,
                            replicas,
                            led ? replicas : new Node[0],
                            led ? new Node[0] : replicas));
        }
        return all;
    }
}
