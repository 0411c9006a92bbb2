package io.tempo.benchmarks;

import com.sun.management.OperatingSystemMXBean;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.overrides.Overrides;
import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.NativeHistogram;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import java.lang.management.ManagementFactory;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The cost of span metrics and service graphs: CPU seconds for a million spans, and memory for the
 * series. {@code SERVICES NAMES…} say how many services there are, up to 20, and how many names
 * their spans have.
 *
 * <pre>
 * java -Xmx1g -XX:+UseParallelGC -cp benchmarks.jar \
 *     io.tempo.benchmarks.MetricsGeneratorCost 3 1 20 30 20 1300
 * </pre>
 */
public final class MetricsGeneratorCost {

    private static final int REQUESTS = 100;
    private static final long SPANS = 1_000_000;

    private static final TenantId TENANT = new TenantId("single-tenant");

    private MetricsGeneratorCost() {}

    /** Time passes as spans come. */
    private static final class SpanClock extends Clock {
        private final AtomicLong millis = new AtomicLong(1_767_225_600_000L);

        @Override
        public Instant instant() {
            return Instant.ofEpochMilli(millis.get());
        }

        @Override
        public long millis() {
            return millis.get();
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }

    /** Counts the samples. */
    private static final class Count implements SampleSink {
        private long samples;

        @Override
        public void begin(long timeMillis) {}

        @Override
        public void family(String name, MetricType type, String help) {}

        @Override
        public void sample(Labels labels, double value, SeriesExemplar exemplar) {
            samples++;
        }

        @Override
        public void histogram(
                Labels labels, NativeHistogram histogram, List<SeriesExemplar> exemplars) {
            samples++;
        }

        @Override
        public void stale(Labels labels) {}

        @Override
        public void end() {}
    }

    public static void main(String[] arguments) throws Exception {
        measure(20, 1, false);
        for (int i = 0; i < arguments.length; i += 2) {
            measure(Integer.parseInt(arguments[i]), Integer.parseInt(arguments[i + 1]), true);
        }
    }

    private static void measure(int services, int names, boolean print) throws Exception {
        SpanBatch[] batches = batches(services, names);
        long spans = 0;
        for (SpanBatch batch : batches) {
            spans += batch.spanCount();
        }
        int rounds = Math.toIntExact(Math.ceilDiv(SPANS, spans));
        spans *= rounds;
        Config config =
                ConfigLoader.fromYaml(
                        """
                        metrics_generator: {metrics_ingestion_time_range_slack: 100000h}
                        overrides:
                          defaults:
                            metrics_generator: {processors: [span-metrics, service-graphs]}
                        """);
        SpanClock clock = new SpanClock();
        long memory = usedMemory();
        try (Overrides overrides = Overrides.of(config.overrides().defaults());
                MetricsGenerator generator =
                        new MetricsGenerator(
                                config,
                                overrides,
                                Optional.empty(),
                                new MemoryAccount(Runtime.getRuntime().maxMemory() / 2),
                                clock,
                                new SimpleMeterRegistry())) {
            generator.start();
            add(generator, clock, batches, 1);
            long began = cpuNanos();
            add(generator, clock, batches, rounds);
            double cpu = (cpuNanos() - began) / 1e9;
            long more = usedMemory() - memory;
            Count count = new Count();
            long shown = cpuNanos();
            generator.show(TENANT, count, false);
            double collect = (cpuNanos() - shown) / 1e9;
            if (print) {
                System.out.printf(
                        "%,9d series: %.2f CPU seconds for a million spans, %.1f MB, %.0f ms to"
                                + " collect%n",
                        count.samples, cpu / spans * 1e6, more / 1e6, collect * 1000);
            }
        }
    }

    private static void add(
            MetricsGenerator generator, SpanClock clock, SpanBatch[] batches, int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (SpanBatch batch : batches) {
                clock.millis.addAndGet(10);
                generator.add(TENANT, batch);
            }
        }
    }

    private static SpanBatch[] batches(int services, int names) throws Exception {
        Random random = new Random(1);
        SpanBatch[] batches = new SpanBatch[REQUESTS];
        byte[][] requests = LoadData.requests(REQUESTS);
        for (int i = 0; i < REQUESTS; i++) {
            ExportTraceServiceRequest.Builder request =
                    ExportTraceServiceRequest.parseFrom(requests[i]).toBuilder();
            while (request.getResourceSpansCount() > services) {
                request.removeResourceSpans(services);
            }
            for (ResourceSpans.Builder resource : request.getResourceSpansBuilderList()) {
                for (ScopeSpans.Builder scope : resource.getScopeSpansBuilderList()) {
                    for (Span.Builder span : scope.getSpansBuilderList()) {
                        span.setName("GET /items/" + random.nextInt(names));
                    }
                }
            }
            batches[i] = OtlpScanner.scan(request.build().toByteArray());
        }
        return batches;
    }

    private static long cpuNanos() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                .getProcessCpuTime();
    }

    private static long usedMemory() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
