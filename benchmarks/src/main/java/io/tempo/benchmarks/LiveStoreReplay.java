package io.tempo.benchmarks;

import com.sun.management.OperatingSystemMXBean;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockReader;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.LiveStoreStatus;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.recent.RecentView;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.TenantPolicy;
import io.tempo.livestore.kafka.KafkaLiveStore;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;

/**
 * How fast a live-store reads the log of a running broker, and what that costs: {@code ADDRESS
 * TOPIC PARTITIONS SPANS DIRECTORY}, where the topic was filled with {@link
 * BlockBuilderThroughput}; or is being filled while this runs, which gives the cost of spans that
 * come one after the other. Ends with an error if not every span is there once.
 *
 * <p>For the throughput of one core run it with {@code -XX:ActiveProcessorCount=1} under {@code
 * taskset -c 0}.
 */
public final class LiveStoreReplay {

    private static final TenantId TENANT = new TenantId("load");
    private static final double MEGABYTE = 1 << 20;

    /** Nothing has come for so long: it may be all. */
    private static final long QUIET_NANOS = 2_000_000_000L;

    private static final OperatingSystemMXBean SYSTEM =
            (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    private LiveStoreReplay() {}

    public static void main(String[] arguments) throws Exception {
        Config config =
                ConfigLoader.fromYaml(
                        """
                        ingest:
                          kafka:
                            address: %s
                            topic: %s
                            auto_create_topic_default_partitions: %s
                        live_store:
                          ring: {instance_id: live-store-0}
                          wal: {path: %s}
                        """
                                .formatted(arguments[0], arguments[1], arguments[2], arguments[4]));
        int partitions = Integer.parseInt(arguments[2]);
        long spans = Long.parseLong(arguments[3]);
        LiveStoreSettings settings =
                LiveStoreSettings.of(
                        config.liveStore(),
                        config.storage().trace().block(),
                        Runtime.getRuntime().maxMemory() / 4);
        try (KafkaLiveStore store =
                new KafkaLiveStore(
                        config,
                        TenantPolicy.of(TenantPolicy.Limits.NONE, DedicatedColumns.DEFAULTS),
                        settings,
                        "127.0.0.1:9095",
                        Clock.systemUTC(),
                        new SimpleMeterRegistry())) {
            store.start();
            measure(store, partitions, spans);
        }
    }

    private static void measure(KafkaLiveStore store, int partitions, long spans)
            throws IOException, InterruptedException {
        while (read(store) == 0) {
            Thread.sleep(1);
        }
        long began = System.nanoTime();
        long cpuBegan = SYSTEM.getProcessCpuTime();
        long ended = began;
        long cpuEnded = cpuBegan;
        long records = 0;
        long found = 0;
        String memory = "";
        while (found != spans) {
            long now = read(store);
            if (now > records) {
                records = now;
                ended = System.nanoTime();
                cpuEnded = SYSTEM.getProcessCpuTime();
            } else if (System.nanoTime() - ended > QUIET_NANOS && isCurrent(store, partitions)) {
                if (memory.isEmpty()) {
                    memory = memory(); // counting takes some, too
                }
                found = spans(store, partitions);
                if (found > spans) {
                    throw new IllegalStateException(
                            "%,d spans, but %,d were sent".formatted(found, spans));
                }
            }
            Thread.sleep(10);
        }
        double seconds = (ended - began) / 1e9;
        double cpuSeconds = (cpuEnded - cpuBegan) / 1e9;
        System.out.printf(
                "%,d records, %,.0f spans/s, %.2f CPU seconds for a million spans, %.1f s%n",
                records, spans / seconds, cpuSeconds / spans * 1e6, seconds);
        System.out.println(memory);
    }

    private static String memory() {
        return "peak heap %.0f MB, peak resident memory %.0f MB"
                .formatted(peakHeapBytes() / MEGABYTE, peakResidentKilobytes() / 1024.0);
    }

    /** Records that were taken, of all partitions. */
    private static long read(KafkaLiveStore store) {
        long records = 0;
        for (LiveStoreStatus.Partition partition : store.status().partitions()) {
            records += Math.max(0, partition.current());
        }
        return records;
    }

    private static boolean isCurrent(KafkaLiveStore store, int partitions) {
        return store.status().partitions().size() == partitions
                && store.status().partitions().stream().allMatch(p -> p.lag().isZero());
    }

    private static long spans(KafkaLiveStore store, int partitions) throws IOException {
        long spans = 0;
        for (int p = 0; p < partitions; p++) {
            try (RecentView view = store.open(TENANT, p, block -> false).view()) {
                for (RecentPart part : view.parts()) {
                    spans +=
                            switch (part) {
                                case LivePart live -> live.spanCount();
                                case BlockPart block -> spans(block.reader());
                            };
                }
            } catch (NotOwnedException e) {
                throw new IllegalStateException(e);
            }
        }
        return spans;
    }

    private static long spans(BlockReader block) throws IOException {
        long spans = 0;
        for (int g = 0; g < block.rowGroupCount(); g++) {
            spans += block.readRows(g, 0, block.rows(g)).spanCount;
        }
        return spans;
    }

    private static long peakHeapBytes() {
        long bytes = 0;
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getType() == MemoryType.HEAP) {
                bytes += pool.getPeakUsage().getUsed();
            }
        }
        return bytes;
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
}
