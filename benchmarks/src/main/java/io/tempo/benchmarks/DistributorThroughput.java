package io.tempo.benchmarks;

import com.sun.management.OperatingSystemMXBean;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.KafkaSpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.server.Gate;
import io.tempo.distributor.Distributor;
import io.tempo.distributor.IngestionLimits;
import io.tempo.distributor.Receivers;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * How many spans a distributor takes from OTLP requests to the acknowledgements of a running
 * broker: {@code ADDRESS TOPIC PARTITIONS PORT MILLIONS} listens for OTLP over HTTP on the port and
 * over gRPC on the next, and measures from the first million of spans on until so many more have
 * come. Whoever sends them does it from elsewhere:
 *
 * <pre>
 * taskset -c 0 java -XX:ActiveProcessorCount=1 -Xmx640m -cp benchmarks.jar \
 *     io.tempo.benchmarks.DistributorThroughput 127.0.0.1:9092 load 6 14318 10
 * taskset -c 1 tempo loadgen …
 * </pre>
 *
 * <p>With {@code -XX:ActiveProcessorCount=1} and {@code taskset} it has one core; the broker and
 * the sender must be on others. Spans a second are what came, so they tell of the distributor only
 * where its core is busy, which is printed too; CPU seconds a million spans tell of it in any case.
 * Linux only: it reads {@code /proc}.
 */
public final class DistributorThroughput {

    private static final long WARM_UP_SPANS = 1_000_000;
    private static final IngestionLimits NO_LIMITS =
            new IngestionLimits(Long.MAX_VALUE, Long.MAX_VALUE, false, 0, 1);

    private DistributorThroughput() {}

    public static void main(String[] arguments) throws Exception {
        int port = Integer.parseInt(arguments[3]);
        Config config =
                ConfigLoader.fromYaml(
                        """
                        ingest:
                          kafka:
                            address: %s
                            topic: %s
                            auto_create_topic_default_partitions: %s
                        distributor:
                          receivers:
                            otlp:
                              protocols:
                                http: {endpoint: ":%d"}
                                grpc: {endpoint: ":%d", max_recv_msg_size_mib: 20}
                        """
                                .formatted(arguments[0], arguments[1], arguments[2], port, port + 1));
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        long heap = Runtime.getRuntime().maxMemory();
        try (KafkaSpanSink sink = new KafkaSpanSink(config.ingest().kafka(), registry);
                Receivers receivers =
                        new Receivers(
                                new Distributor(sink, tenant -> NO_LIMITS, config.distributor(), registry),
                                Gate.open(false),
                                new MemoryAccount(heap / 8))) {
            while (sink.unreadyReason() != null) {
                Thread.sleep(50);
            }
            receivers.start(config.distributor().receivers(), false);
            System.out.println("ready");
            measure(registry, Long.parseLong(arguments[4]) * 1_000_000);
        }
    }

    private static void measure(SimpleMeterRegistry registry, long wanted)
            throws InterruptedException {
        OperatingSystemMXBean system =
                (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        awaitSpans(registry, WARM_UP_SPANS);
        long before = spans(registry);
        long began = System.nanoTime();
        long cpu = system.getProcessCpuTime();
        awaitSpans(registry, before + wanted);
        long spans = spans(registry) - before;
        double seconds = (System.nanoTime() - began) / 1e9;
        double cpuSeconds = (system.getProcessCpuTime() - cpu) / 1e9;
        System.out.printf(
                "%,.0f spans/s, %.2f CPU seconds for a million spans, %.0f%% of a core, %.1f s%n",
                spans / seconds, cpuSeconds / spans * 1e6, 100 * cpuSeconds / seconds, seconds);
        System.out.printf(
                "%,.0f spans refused, %,.0f MB in %,.0f records, peak resident memory %,.0f MB%n",
                sum(registry, "tempo_receiver_refused_spans"),
                sum(registry, "tempo_distributor_produce_bytes_total") / (1 << 20),
                sum(registry, "tempo_distributor_produce_records_total"),
                peakResidentKilobytes() / 1024.0);
    }

    private static void awaitSpans(SimpleMeterRegistry registry, long wanted)
            throws InterruptedException {
        while (spans(registry) < wanted) {
            Thread.sleep(20);
        }
    }

    private static long spans(SimpleMeterRegistry registry) {
        return (long) sum(registry, "tempo_receiver_accepted_spans");
    }

    private static double sum(SimpleMeterRegistry registry, String counter) {
        return registry.get(counter).counters().stream().mapToDouble(c -> c.count()).sum();
    }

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
