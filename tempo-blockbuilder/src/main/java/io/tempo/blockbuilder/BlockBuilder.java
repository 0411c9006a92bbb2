package io.tempo.blockbuilder;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.kafka.KafkaUpGauge;
import io.tempo.core.ingest.kafka.PartitionLag;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.SpanLogThread;
import io.tempo.core.ingest.kafka.SpanLogTopic;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockStore;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Producer;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Makes blocks of the span log: of each {@link io.tempo.core.ingest.kafka.Section} of its
 * partitions, one block for each tenant, with {@link io.tempo.core.ingest.kafka.Section#blockId}.
 * The blocks follow from the records and the configuration alone, so every span is in a block
 * exactly once, whenever a block-builder ends, and if two of them have the same partition.
 *
 * <p>Which partitions are its own:
 *
 * <ul>
 *   <li>those that {@code block_builder.assigned_partitions} lists for its {@code instance_id}; or
 *       else
 *   <li>{@code block_builder.partitions_per_instance} of them, counted from the number with which
 *       {@code instance_id} ends; or, where neither is set,
 *   <li>those that Kafka gives it as a member of the consumer group: the topic's partitions are
 *       shared out among all members, and move when one comes or has been away for longer than the
 *       session's timeout. Membership is static, by {@code instance_id}.
 * </ul>
 *
 * <p>In the first two cases it also takes a share of the partitions that no running block-builder
 * has ({@link PartitionClaims}).
 *
 * <p>Offsets are committed to the same group in all cases ({@link
 * io.tempo.core.ingest.kafka.ConsumerGroups#blockBuilders}), so the way of assignment can be
 * changed while all block-builders are down. Those with fixed partitions and members of the group
 * cannot run at the same time: Kafka takes commits of a group that has members from its members
 * only.
 *
 * <p>Memory: one section is in memory at a time, as columns, which take about half of the records'
 * bytes, of which there are at most {@code block_builder.max_consuming_bytes} and {@link
 * io.tempo.core.ingest.kafka.SectionSize#MOST_BYTES}; some 20 MB of records that are fetched ahead;
 * and a row group of the block being written. How far it lags has no part in it.
 *
 * <p>Where nothing is written to the log, a {@link io.tempo.core.ingest.kafka.SpanLogTick} ends the
 * last section with spans. Thread-safe.
 */
public final class BlockBuilder implements AutoCloseable {

    private static final Duration FINISH = Duration.ofSeconds(60);

    private final BlockBuilderSettings settings;
    private final SectionWriter writer;
    private final Function<TenantId, BlockPolicy> policies;
    private final Clock clock;
    private final KafkaClients clients;
    private final MeterRegistry registry;
    private final BlockBuilderMetrics metrics;
    private final SpanLogAdmin admin;
    private final SpanLogThread thread;
    private final CompletableFuture<String> failure = new CompletableFuture<>();
    private volatile List<BlockBuilderStatus.Partition> partitions = List.of();

    /**
     * Checks the configuration; reaches for nothing yet.
     *
     * @param store where the blocks go; it is not closed with this
     * @param policies what holds for a tenant's blocks
     * @param clock tells when a cycle is over, and nothing that is in a block
     * @throws IllegalArgumentException naming the key of the configuration that is wrong
     */
    public BlockBuilder(
            Config config,
            BlockStore store,
            Function<TenantId, BlockPolicy> policies,
            Clock clock,
            MeterRegistry registry) {
        this(config, store, policies, clock, registry, KafkaClients.REAL);
    }

    BlockBuilder(
            Config config,
            BlockStore store,
            Function<TenantId, BlockPolicy> policies,
            Clock clock,
            MeterRegistry registry,
            KafkaClients clients) {
        this.clients = clients;
        this.settings = BlockBuilderSettings.of(config);
        KafkaClientSettings.of(settings.kafka());
        this.registry = registry;
        this.metrics = new BlockBuilderMetrics(registry);
        this.writer = new SectionWriter(settings, store, metrics);
        this.policies = policies;
        this.clock = clock;
        this.admin = new SpanLogAdmin(settings.kafka(), clients);
        this.thread = new SpanLogThread("block-builder", settings.kafka(), admin, new Work());
        KafkaUpGauge.register(registry, () -> thread.problem().isEmpty());
    }

    /**
     * Checks what the configuration says of block-builders, without making one.
     *
     * @throws IllegalArgumentException naming the key that is wrong
     */
    public static void check(Config config) {
        KafkaClientSettings.of(BlockBuilderSettings.of(config).kafka());
    }

    /** Begins to work, in the background; Kafka need not be there yet. */
    public void start() {
        thread.start();
    }

    /**
     * Completed with the reason, in one line, if it can make no more blocks whatever happens around
     * it.
     */
    public CompletableFuture<String> failure() {
        return failure;
    }

    /** Why it makes no blocks; empty if it does, or would if there were spans. */
    public Optional<String> unreadyReason() {
        return thread.problem()
                .or(
                        () ->
                                partitions.stream()
                                        .filter(p -> !p.problem().isEmpty())
                                        .findFirst()
                                        .map(
                                                p ->
                                                        "partition %d: %s"
                                                                .formatted(
                                                                        p.partition(),
                                                                        p.problem())));
    }

    /** What it is doing. */
    public BlockBuilderStatus status() {
        return new BlockBuilderStatus(
                settings.instanceId(),
                settings.group(),
                settings.kafka().topic(),
                settings.partitions().isEmpty(),
                thread.problem().isEmpty(),
                partitions);
    }

    // ---- the thread ----

    private final class Work implements SpanLogThread.Component {

        @Override
        public void run(SpanLogTopic topic) throws InterruptedException {
            try (BuilderSession session = connect()) {
                thread.connected();
                session.run();
            }
        }

        @Override
        public boolean replaced() {
            String reason =
                    "another process has joined the group "
                            + settings.group()
                            + " as "
                            + settings.instanceId()
                            + ": each needs its own block_builder.instance_id";
            thread.problem(reason);
            failure.complete(reason);
            return false;
        }
    }

    /** For questions about the span log. */
    SpanLogAdmin admin() {
        return admin;
    }

    /** Connects to the span log, whose topic has been asked for. */
    BuilderSession connect() {
        Consumer<byte[], byte[]> consumer = clients.consumer(ClientSettings.consumer(settings));
        Producer<byte[], byte[]> producer;
        try {
            producer = clients.producer(ClientSettings.producer(settings));
        } catch (RuntimeException | Error e) {
            consumer.close();
            throw e;
        }
        SpanLogReader reader =
                new SpanLogReader(
                        settings.kafka(),
                        clients,
                        consumer,
                        admin,
                        metrics.unreadableRecords,
                        clock);
        return new BuilderSession(
                settings,
                new BuilderSession.Clients(reader, admin, producer),
                writer,
                policies,
                clock,
                metrics,
                new PartitionLag(settings.group(), registry),
                thread::isStopping,
                now -> partitions = now);
    }

    /**
     * Ends. A section that is being read or written is finished if that takes no longer than a
     * minute; otherwise it is left to whoever has the partition next.
     */
    @Override
    public void close() {
        close(FINISH);
    }

    void close(Duration finish) {
        thread.close(finish, () -> {});
    }
}
