package io.tempo.blockbuilder;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.MutableClock;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/** Block-builders, set up for tests: cycles of ten seconds, all partitions of a topic. */
final class TestBuilder implements AutoCloseable {

    static final Duration CYCLE = Duration.ofSeconds(10);
    static final Function<TenantId, BlockPolicy> NO_LIMITS =
            tenant -> new BlockPolicy(0, 0, DedicatedColumns.DEFAULTS, 0);

    private static final long PAUSE_NANOS = 20_000_000;

    final BlockBuilder builder;
    final SimpleMeterRegistry registry;
    private final SpanLogKit log;
    private final Clock clock;

    private TestBuilder(
            SpanLogKit log, Clock clock, BlockBuilder builder, SimpleMeterRegistry registry) {
        this.log = log;
        this.clock = clock;
        this.builder = builder;
        this.registry = registry;
    }

    /** How a test's block-builder differs from others. */
    record Setup(
            String yaml,
            Function<TenantId, BlockPolicy> policies,
            Clock clock,
            KafkaClients clients) {

        Setup withYaml(String other) {
            return new Setup(other, policies, clock, clients);
        }

        Setup withPolicy(BlockPolicy policy) {
            return new Setup(yaml, tenant -> policy, clock, clients);
        }

        Setup withClock(Clock other) {
            return new Setup(yaml, policies, other, clients);
        }

        Setup withClients(KafkaClients other) {
            return new Setup(yaml, policies, clock, other);
        }
    }

    static final Setup USUAL =
            new Setup("", NO_LIMITS, SpanLogKit.broker().clock(), SpanLogKit.broker());

    static TestBuilder start(SpanLogKit log, BlockStore store, Setup setup) {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        BlockBuilder builder =
                new BlockBuilder(
                        config(log, setup.yaml),
                        store,
                        setup.policies,
                        setup.clock,
                        registry,
                        setup.clients);
        builder.start();
        return new TestBuilder(log, setup.clock, builder, registry);
    }

    /**
     * @param more lines of the block {@code block_builder}, each indented by two and ended
     */
    static Config config(SpanLogKit log, String more) {
        return config(log, log.topic, more);
    }

    /** As {@link #config(SpanLogKit, String)}, with a consumer group. */
    static Config config(SpanLogKit log, String group, String more) {
        String partitions =
                more.contains("partitions")
                        ? ""
                        : "  instance_id: b-0\n  partitions_per_instance: "
                                + log.written.size()
                                + "\n";
        String cycle = more.contains("cycle") ? "" : "  consume_cycle_duration: 10s\n";
        return ConfigLoader.fromYaml(
                """
                ingest:
                  kafka:
                    address: %s
                    topic: %s
                    consumer_group: %s
                    auto_create_topic_enabled: false
                storage:
                  trace:
                    backend: local
                    local:
                      path: /tmp
                block_builder:
                """
                                .formatted(SpanLogKit.broker().address(), log.topic, group)
                        + cycle
                        + partitions
                        + more);
    }

    static SectionSize size() {
        return new SectionSize(CYCLE, SectionSize.MOST_BYTES);
    }

    static BlockStore store(Path directory) throws IOException {
        return store(new LocalObjectStore(directory));
    }

    static BlockStore store(ObjectStore objects) {
        return new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    }

    /** Waits until all partitions are committed up to where the last record that was written is. */
    void awaitDone() throws Exception {
        long[] ends = log.written.stream().mapToLong(List::size).toArray();
        await(
                () -> {
                    for (int p = 0; p < ends.length; p++) {
                        if (ends[p] > 0
                                && log.committed(log.topic, p).map(o -> o.offset()).orElse(0L)
                                        < ends[p]) {
                            return false;
                        }
                    }
                    return true;
                });
    }

    /** Waits until it has no problem: what was slow for a moment is asked again after a while. */
    void awaitReady() throws Exception {
        await(() -> builder.unreadyReason().isEmpty());
    }

    /**
     * As {@link SpanLogKit#until}. A clock that stands goes on while a partition waits to be tried
     * again, or it would wait for ever.
     */
    void await(Eventually.Condition condition) {
        SpanLogKit.until(
                "the block-builder is as far as it should be",
                () -> {
                    if (clock instanceof MutableClock stands
                            && builder.status().partitions().stream()
                                    .anyMatch(p -> !p.problem().isEmpty())) {
                        stands.advance(Duration.ofNanos(PAUSE_NANOS));
                    }
                    return condition.holds();
                });
    }

    /** Records of a partition that were read. */
    double fetched(int partition) {
        return counter(
                "tempo_block_builder_fetch_records_total",
                "partition",
                Integer.toString(partition));
    }

    double counter(String name, String... tags) {
        return registry.get(name).tags(tags).counter().count();
    }

    @Override
    public void close() {
        builder.close();
    }
}
