package io.tempo.core.ingest.kafka.client;

import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.MetadataResponse.PartitionMetadata;
import org.apache.kafka.common.utils.Time;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Asks the followers of partitions for their leader epochs. A broker that is cut off from the
 * others does not learn that it was replaced, and goes on reporting its old end offsets as a
 * leader. Only another replica can tell. Thread-safe.
 */
public final class StaleLeaderCheck implements AutoCloseable {

    /** How long a partition's followers are waited for, while the other partitions wait too. */
    private static final Duration WAIT = Duration.ofSeconds(1);

    /**
     * After this time the check reconnects: brokers may have moved, or a clock step may have
     * stalled the client.
     */
    private static final Duration RECONNECT_AFTER = Duration.ofSeconds(10);

    private static final int POLL_MILLIS = 50;

    private final Map<String, Object> settings;
    private final Map<Integer, List<Node>> replicas = new HashMap<>();

    /** Partitions that had at most one replica in the last response, which need no check. */
    private final Set<Integer> unreplicated = new HashSet<>();

    private BrokerConnections brokers;
    private long lastSuccessNanos;
    private boolean closed;

    /** Creates the check from an admin client's settings, and connects on first use. */
    StaleLeaderCheck(Map<String, Object> settings) {
        this.settings = settings;
    }

    /**
     * The current leader epochs by partition, -1 where brokers have none or a partition has at most
     * one replica. Partitions are left out if no follower confirms them within a second.
     *
     * @throws org.apache.kafka.common.KafkaException if the client cannot be created
     */
    public synchronized Map<Integer, Integer> epochs(String topic, Collection<Integer> partitions)
            throws InterruptedException {
        long began = System.nanoTime();
        if (closed) {
            return Map.of();
        }
        if (brokers == null) {
            brokers = new BrokerConnections(settings);
            lastSuccessNanos = began;
        }
        // A late response to an earlier call goes into that call's round.
        Round round = new Round(new HashMap<>(), new HashSet<>());
        Set<Node> asked = new HashSet<>();
        while (true) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            // Unreplicated partitions are asked for too, without waiting: they may get replicas.
            for (int partition : partitions) {
                List<Node> known = replicas.getOrDefault(partition, List.of());
                for (Node broker : known.isEmpty() ? brokers.seeds : known) {
                    if (!asked.contains(broker) && send(broker, topic, round)) {
                        asked.add(broker);
                    }
                }
            }
            brokers.client.poll(
                    unreplicated.containsAll(partitions) ? 0 : POLL_MILLIS,
                    Time.SYSTEM.milliseconds());
            Map<Integer, Integer> epochs = new HashMap<>(round.highestEpochs);
            epochs.keySet().retainAll(round.confirmed);
            unreplicated.forEach(partition -> epochs.put(partition, -1));
            if (epochs.keySet().containsAll(partitions)) {
                lastSuccessNanos = began;
                return Map.copyOf(epochs);
            }
            if (System.nanoTime() - began > WAIT.toNanos()) {
                if (began - lastSuccessNanos > RECONNECT_AFTER.toNanos()) {
                    disconnect();
                }
                return Map.copyOf(epochs);
            }
        }
    }

    /** The responses to one call, by partition. */
    private record Round(Map<Integer, Integer> highestEpochs, Set<Integer> confirmed) {}

    /** Returns false while the connection is not ready. */
    private boolean send(Node broker, String topic, Round round) {
        NetworkClient client = brokers.client;
        long now = Time.SYSTEM.milliseconds();
        if (!client.ready(broker, now)) {
            return false;
        }
        client.send(
                client.newClientRequest(
                        broker.idString(),
                        new MetadataRequest.Builder(List.of(topic), false),
                        now,
                        /* expectResponse= */ true,
                        BrokerConnections.TIMEOUT_MILLIS,
                        response -> take(broker, response, round)),
                now);
        return true;
    }

    private void take(Node broker, ClientResponse response, Round round) {
        if (!(response.responseBody() instanceof MetadataResponse metadata)) {
            return;
        }
        Map<Integer, Node> live = metadata.brokersById();
        for (MetadataResponse.TopicMetadata topic : metadata.topicMetadata()) {
            for (PartitionMetadata partition : topic.partitionMetadata()) {
                int number = partition.partition();
                if (partition.replicaIds.size() <= 1) {
                    // Azure Event Hubs lists no replicas. WarpStream names any of its agents, which
                    // come and go, and promises nothing about epochs.
                    unreplicated.add(number);
                    replicas.remove(number);
                    continue;
                }
                unreplicated.remove(number);
                replicas.put(
                        number,
                        partition.replicaIds.stream()
                                .filter(live::containsKey)
                                .map(live::get)
                                .toList());
                round.highestEpochs.merge(number, partition.leaderEpoch.orElse(-1), Math::max);
                if (isWitness(broker.id(), partition)) {
                    round.confirmed.add(number);
                }
            }
        }
    }

    /**
     * Whether a broker would know of a newer leader that has acknowledged records. A new leader
     * waits for its in-sync followers, so they know of it.
     *
     * <p>A leader without in-sync followers can be replaced by an eligible leader replica
     * (KIP-966), so another replica must confirm it. Such a successor exists only with {@code
     * min.insync.replicas} of 2 or more, and needs a follower to acknowledge records. Of two
     * replicas, that is the former leader, which may therefore confirm itself.
     */
    static boolean isWitness(int broker, PartitionMetadata partition) {
        boolean isFollower =
                partition.replicaIds.contains(broker)
                        && !partition.leaderId.equals(Optional.of(broker));
        if (partition.inSyncReplicaIds.size() > 1) {
            return isFollower && partition.inSyncReplicaIds.contains(broker);
        }
        // Without a leader there is no end offset to confirm, and no reason to wait.
        return isFollower || partition.replicaIds.size() == 2 || partition.leaderId.isEmpty();
    }

    private void disconnect() {
        if (brokers != null) {
            brokers.close();
            brokers = null;
            replicas.clear();
            unreplicated.clear();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        disconnect();
    }
}
