package io.tempo.benchmarks;

import com.sun.management.OperatingSystemMXBean;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.blockbuilder.BlockBuilder;
import io.tempo.blockbuilder.BlockPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.KafkaSpanSink;
import io.tempo.core.load.LoadShape;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/**
 * How fast a block-builder turns the log of a running broker into local blocks: {@code fill ADDRESS
 * TOPIC PARTITIONS THOUSANDS} writes spans of the load generator to a new topic and says how many,
 * {@code drain ADDRESS TOPIC PARTITIONS SPANS DIRECTORY} measures, and ends with an error if not
 * every span is in the blocks once.
 *
 * <p>For the throughput of one core run it with {@code -XX:ActiveProcessorCount=1} under {@code
 * taskset -c 0}.
 */
public final class BlockBuilderThroughput {

    private static final TenantId TENANT = new TenantId("load");
    private static final double MEGABYTE = 1 << 20;

    private BlockBuilderThroughput() {}

    public static void main(String[] arguments) throws Exception {
        int partitions = Integer.parseInt(arguments[3]);
        Config config = config(arguments[1], arguments[2], partitions);
        if (arguments[0].equals("fill")) {
            System.out.println(fill(config, Integer.parseInt(arguments[4])));
            return;
        }
        long spans = Long.parseLong(arguments[4]);
        try (BlockStore store =
                new BlockStore(
                        new LocalObjectStore(Path.of(arguments[5])),
                        1 << 20,
                        1 << 20,
                        new ColumnCache(0))) {
            drain(config, store, partitions, spans);
            check(store, spans);
        }
    }

    private static void check(BlockStore store, long spans) throws IOException {
        long stored = 0;
        long bytes = 0;
        Set<UUID> blocks = store.list(TENANT).live();
        for (UUID block : blocks) {
            BlockMeta meta = store.meta(TENANT, block);
            bytes += meta.size();
            stored += spans(store.open(meta));
        }
        System.out.printf(
                "%,d spans in %d blocks, %.1f bytes a span%n",
                stored, blocks.size(), (double) bytes / stored);
        if (stored != spans) {
            throw new IllegalStateException("%,d spans were sent".formatted(spans));
        }
    }

    private static Config config(String address, String topic, int partitions) {
        return ConfigLoader.fromYaml(
                """
                ingest:
                  kafka:
                    address: %s
                    topic: %s
                    auto_create_topic_default_partitions: %d
                block_builder:
                  instance_id: builder-0
                  partitions_per_instance: %d
                """
                        .formatted(address, topic, partitions, partitions));
    }

    private static long fill(Config config, int thousands) throws Exception {
        LoadShape shape = new LoadShape(1);
        long spans = 0;
        try (KafkaSpanSink sink =
                new KafkaSpanSink(config.ingest().kafka(), new SimpleMeterRegistry())) {
            while (sink.unreadyReason() != null) {
                Thread.sleep(50);
            }
            for (int i = 0; i < thousands; i++) {
                SpanBatch batch =
                        OtlpScanner.scan(shape.request(i, System.currentTimeMillis() * 1_000_000));
                sink.push(TENANT, batch);
                spans += batch.spanCount();
            }
        }
        return spans;
    }

    private static void drain(Config config, BlockStore store, int partitions, long spans)
            throws InterruptedException {
        OperatingSystemMXBean system =
                (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        BlockPolicy policy = new BlockPolicy(5_000_000, 2_048, DedicatedColumns.DEFAULTS);
        // All cycles are over for it, so that it needs not wait.
        Clock later = Clock.offset(Clock.systemUTC(), Duration.ofHours(1));
        long began = System.nanoTime();
        long cpu = system.getProcessCpuTime();
        try (BlockBuilder builder =
                new BlockBuilder(config, store, tenant -> policy, later, registry)) {
            builder.start();
            while (builder.status().partitions().size() < partitions
                    || builder.status().partitions().stream()
                            .anyMatch(p -> p.sections() == 0 || p.lag() > 1)) {
                Thread.sleep(20);
            }
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        double cpuSeconds = (system.getProcessCpuTime() - cpu) / 1e9;
        System.out.printf(
                "%,.0f spans/s, %.2f CPU seconds for a million spans, %.1f s%n",
                spans / seconds, cpuSeconds / spans * 1e6, seconds);
        System.out.printf(
                "largest section %.0f MB of records, peak resident memory %.0f MB%n",
                registry.get("tempo_block_builder_section_bytes").summary().max() / MEGABYTE,
                peakResidentKilobytes() / 1024.0);
    }

    /** Where the system tells. */
    private static long peakResidentKilobytes() {
        try {
            for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
                if (line.startsWith("VmHWM:")) {
                    return Long.parseLong(line.replaceAll("\\D", ""));
                }
            }
        } catch (IOException notLinux) {
            return 0;
        }
        return 0;
    }

    private static long spans(BlockReader block) throws IOException {
        long spans = 0;
        for (int g = 0; g < block.rowGroupCount(); g++) {
            spans += block.readRows(g, 0, block.rows(g)).spanCount;
        }
        return spans;
    }
}
