package io.tempo.core.testing.kafka;

import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.KafkaServer;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A Kafka in memory, which keeps the contract of a real one ({@code KafkaContract}) as far as the
 * span log needs it. See the package's description for how to use it. Thread-safe.
 */
public final class SimulatedKafka implements KafkaClients, KafkaServer {

    private static final String ADDRESS = "simulated:9092";

    private final Timeline time;
    private final Cluster cluster;
    private final Set<ClientProxy> clients = ConcurrentHashMap.newKeySet();
    private volatile BeforeCall beforeCall = (client, method) -> {};

    /** Runs before each call of a client, in the same thread. */
    public interface BeforeCall {
        /**
         * May use other clients, or throw an exception in place of the call; an {@link Error}
         * passes through the exception handlers of the client and its caller.
         *
         * @param client the {@code client.id}; "" if it has none
         * @param method the called method: {@code poll}
         */
        void run(String client, String method);
    }

    private SimulatedKafka(Timeline time) {
        this.time = time;
        this.cluster = new Cluster(time);
    }

    /** For several threads, which wait for each other. Time passes in real time. */
    public static SimulatedKafka threaded() {
        return new SimulatedKafka(new ThreadedTimeline());
    }

    /** For one thread, which never blocks: time jumps instead, so a run is deterministic. */
    public static SimulatedKafka stepped(Instant start) {
        return new SimulatedKafka(new SteppedTimeline(start));
    }

    // ---- clients ----

    @Override
    @SuppressWarnings("unchecked")
    public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
        return ClientProxy.of(Consumer.class, new SimulatedConsumer(cluster, settings), this);
    }

    @Override
    @SuppressWarnings("unchecked")
    public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
        return ClientProxy.of(Producer.class, new SimulatedProducer(cluster, settings), this);
    }

    @Override
    public Admin admin(Map<String, Object> settings) {
        return ClientProxy.of(Admin.class, new SimulatedGroupAdmin(cluster, settings), this);
    }

    @Override
    public KafkaClients clients() {
        return this;
    }

    void opened(ClientProxy client) {
        clients.add(client);
    }

    void closed(ClientProxy client) {
        clients.remove(client);
    }

    void beforeCall(String client, String method) {
        beforeCall.run(client, method);
    }

    void settle() {
        time.settle();
    }

    /** Lets something happen before each call of a client from now on. */
    public void beforeEachCall(BeforeCall hook) {
        beforeCall = hook;
    }

    /**
     * Ends the clients of a process as {@code kill -9} does: they say nothing more, their session
     * runs out, and any further call of one throws, except close.
     *
     * @param name a {@code client.id} or {@code group.instance.id}
     */
    public void kill(String name) {
        List<ClientProxy> killed = clients.stream().filter(c -> c.isCalled(name)).toList();
        time.locked(() -> killed.forEach(ClientProxy::kill));
        clients.removeAll(killed);
    }

    // ---- time ----

    /** The time of the brokers. */
    public Clock clock() {
        InstantSource now = () -> Instant.ofEpochMilli(time.millis());
        return now.withZone(ZoneOffset.UTC);
    }

    /** Advances the time: sessions expire, and waits time out. */
    public void advance(Duration by) {
        time.advance(by);
    }

    /**
     * From now on no client waits longer than this for an answer, whatever its settings say. Polls
     * wait as they should.
     */
    public void answerWithin(Duration most) {
        time.locked(() -> time.answerWithin(most));
    }

    // ---- brokers ----

    @Override
    public String address() {
        return ADDRESS;
    }

    /**
     * The bootstrap address for clients that authenticate. Any credentials are accepted, and
     * everything that is not denied is allowed.
     */
    public String saslAddress() {
        return ADDRESS;
    }

    /** The brokers are down, or hang. */
    @Override
    public void kill() {
        time.locked(cluster::stop);
    }

    @Override
    public void start() {
        time.locked(cluster::start);
    }

    /**
     * Damages batches, as {@link io.tempo.core.testing.KafkaBroker#damage} does.
     *
     * @param partition as {@code topic-0}
     */
    public void damage(String partition, BatchDamage damage, long... offsets) {
        time.locked(() -> {
            cluster.stop();
            damageStopped(partition, damage, offsets);
            cluster.start();
        });
    }

    /** The same while the brokers are away. */
    public void damageStopped(String partition, BatchDamage damage, long... offsets) {
        time.locked(() -> {
            for (long offset : offsets) {
                log(partition).damage(damage, offset);
            }
        });
    }

    /**
     * What the brokers' disks have of a topic: the ends of its partitions, and each group's
     * commits.
     */
    public record Flushed(
            String topic,
            List<Long> ends,
            Map<String, Map<TopicPartition, OffsetAndMetadata>> commits) {}

    /** Writes a topic and its commits to disk, for {@link #losePower}. */
    public Flushed flush(String topic) {
        return time.locked(() -> {
            Map<String, Map<TopicPartition, OffsetAndMetadata>> commits = new HashMap<>();
            cluster.groups().forEach((id, group) -> commits.put(id, Map.copyOf(group.offsets())));
            List<Long> ends =
                    cluster.topic(topic).partitions().stream().map(PartitionLog::end).toList();
            return new Flushed(topic, ends, commits);
        });
    }

    /**
     * The brokers restart without the records that they have not flushed.
     *
     * @param losesCommits whether the later commits are lost too
     */
    public void losePower(Flushed flushed, boolean losesCommits) {
        time.locked(() -> {
            cluster.stop();
            for (int p = 0; p < flushed.ends().size(); p++) {
                PartitionLog log = cluster.log(flushed.topic(), p);
                if (flushed.ends().get(p) < log.end()) {
                    log.truncate(flushed.ends().get(p));
                }
            }
            cluster.start();
            if (losesCommits) {
                cluster.groups()
                        .forEach((id, group) ->
                                group.restore(
                                        flushed.topic(),
                                        flushed.commits().getOrDefault(id, Map.of())));
            }
        });
    }

    /** Another broker leads a partition that has all its batches whole. */
    public void heal(String partition) {
        time.locked(() -> {
            log(partition).heal();
            log(partition).elect();
            time.changed();
        });
    }

    /**
     * Groups forget offsets that were committed longer ago, also while they have members: Kafka
     * does that to groups whose members choose partitions by themselves.
     */
    public void forgetOffsetsAfter(Duration retention) {
        time.locked(() -> cluster.offsetRetentionMillis(retention.toMillis()));
    }

    /**
     * Whether brokers that are asked for the first record of a time look into batches, as Kafka
     * does. Redpanda before 25.2 names the first record of a compressed batch.
     */
    public void searchWithinBatches(boolean within) {
        time.locked(() -> cluster.searchWithinBatches(within));
    }

    /** Whether topics are described with their ids, or with zero as by older Redpanda. */
    public void reportTopicIds(boolean reports) {
        time.locked(() -> cluster.reportTopicIds(reports));
    }

    /** A policy of the brokers refuses topics that are made with this setting. */
    public void forbidTopicSetting(String name) {
        topicPolicy(topic -> {
            if (topic.configs() != null && topic.configs().containsKey(name)) {
                throw new PolicyViolationException("%s may not be set".formatted(name));
            }
        });
    }

    /** Adds a policy of the brokers, which throws to refuse a new topic. */
    public void topicPolicy(java.util.function.Consumer<NewTopic> policy) {
        time.locked(() -> cluster.addPolicy(policy));
    }

    /** How many brokers are listed, and so how many replicas a topic can have. All act as one. */
    public void brokers(int count) {
        time.locked(() -> cluster.brokers(count));
    }

    /** Changes the {@code max.message.bytes} of a topic. */
    public void maxMessageBytes(String topic, int most) {
        time.locked(() -> cluster.topic(topic).maxMessageBytes(most));
    }

    /** Removes the leaders of partitions, so that requests for them get no answer. */
    public void loseLeaders(String topic, int... partitions) {
        time.locked(() -> {
            for (int p : partitions) {
                log(topic + "-" + p).loseLeader();
            }
            time.changed();
        });
    }

    /** All partitions of a topic have leaders again. */
    public void electLeaders(String topic) {
        time.locked(() -> {
            cluster.topic(topic).partitions().stream()
                    .filter(log -> !log.isLed())
                    .forEach(PartitionLog::elect);
            time.changed();
        });
    }

    private PartitionLog log(String partition) {
        int dash = partition.lastIndexOf('-');
        int number = Integer.parseInt(partition.substring(dash + 1));
        return cluster.log(partition.substring(0, dash), number);
    }

    @Override
    public void close() {
        time.close();
    }
}
