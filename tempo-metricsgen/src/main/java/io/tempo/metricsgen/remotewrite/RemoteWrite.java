package io.tempo.metricsgen.remotewrite;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.storage.DirectoryLock;
import io.tempo.metricsgen.series.SampleSink;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sends the series of all tenants to the receivers of {@code
 * metrics_generator.storage.remote_write}. Unsent samples are queued on disk and survive a restart.
 * Thread-safe; the sinks are not.
 */
public final class RemoteWrite implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RemoteWrite.class);

    private static final String PATH_KEY = "metrics_generator.storage.path";

    /** The wait for aborted requests, which normally end at once. */
    private static final Duration END = Duration.ofSeconds(5);

    private final MetricsGeneratorConfig.Storage config;
    private final Overrides overrides;
    private final MeterRegistry registry;
    private final List<WriteEndpoint> receivers;
    private final Path directory;
    private final QueueSpace space;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Map<TenantId, List<QueueSender>> tenants = new TreeMap<>();
    private DirectoryLock lock;

    private RemoteWrite(
            MetricsGeneratorConfig.Storage config,
            Overrides overrides,
            MeterRegistry registry,
            List<WriteEndpoint> receivers) {
        this.config = config;
        this.overrides = overrides;
        this.registry = registry;
        this.receivers = receivers;
        directory = Path.of(config.path()).resolve("remote-write");
        space = new QueueSpace(config.remoteWriteQueueBytes());
    }

    /**
     * Starts sending the queues of an earlier process. Does not wait for receivers.
     *
     * @param config whose path is for this process alone; not used if there are no receivers
     * @param overrides headers and labels of tenants
     * @throws IOException naming the invalid key
     */
    public static RemoteWrite open(
            MetricsGeneratorConfig.Storage config, Overrides overrides, MeterRegistry registry)
            throws IOException {
        List<WriteEndpoint> receivers = new ArrayList<>();
        RemoteWrite opened = new RemoteWrite(config, overrides, registry, receivers);
        try {
            for (var receiver : config.remoteWrite()) {
                receivers.add(
                        WriteEndpoint.of(
                                receivers.size(),
                                receiver,
                                config.remoteWriteAddOrgIdHeader(),
                                tenant -> limits(overrides, tenant).remoteWriteHeaders()));
            }
            if (!receivers.isEmpty()) {
                opened.lock = DirectoryLock.take(PATH_KEY, Path.of(config.path()));
                opened.resume();
            }
            return opened;
        } catch (IOException | RuntimeException e) {
            opened.close();
            throw e;
        }
    }

    /**
     * Checks the receivers without connecting to them.
     *
     * @throws IOException naming the invalid key
     */
    public static void check(MetricsGeneratorConfig.Storage config) throws IOException {
        for (int i = 0; i < config.remoteWrite().size(); i++) {
            WriteEndpoint.of(i, config.remoteWrite().get(i), false, tenant -> Map.of()).close();
        }
    }

    private static OverrideLimits.MetricsGenerator limits(Overrides overrides, TenantId tenant) {
        return overrides.forTenant(tenant).metricsGenerator();
    }

    private synchronized void resume() throws IOException {
        for (Path tenant : list(directory)) {
            for (Path queue : list(tenant)) {
                List<Path> files = DiskQueue.files(queue);
                if (!files.isEmpty() && isConfigured(queue)) {
                    deliveries(new TenantId(tenant.getFileName().toString()));
                } else if (!files.isEmpty()) {
                    log.info(
                            "Deleting the remote write queue {}: its receiver is no longer"
                                    + " configured",
                            queue);
                    for (Path file : files) {
                        Files.delete(file);
                    }
                }
            }
        }
    }

    private boolean isConfigured(Path queue) {
        return IntStream.range(0, receivers.size())
                .anyMatch(place -> queue.endsWith(String.valueOf(place)));
    }

    private static List<Path> list(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> content = Files.list(folder)) {
            return content.toList();
        }
    }

    private List<QueueSender> deliveries(TenantId tenant) throws IOException {
        List<QueueSender> known = tenants.get(tenant);
        if (known != null) {
            return known;
        }
        List<QueueSender> deliveries = new ArrayList<>();
        for (int i = 0; i < receivers.size(); i++) {
            Path queue = directory.resolve(tenant.value()).resolve(String.valueOf(i));
            deliveries.add(
                    new QueueSender(tenant, receivers.get(i), queue, space, closing, registry));
        }
        tenants.put(tenant, deliveries);
        return deliveries;
    }

    /**
     * Opens a sink that sends a tenant's series to all receivers, if there are any.
     *
     * @throws IOException naming the file of a queue that cannot be read
     */
    public synchronized SampleSink sink(TenantId tenant) throws IOException {
        List<BatchWriter> writers = new ArrayList<>();
        for (QueueSender delivery : deliveries(tenant)) {
            writers.add(new BatchWriter(delivery, () -> limits(overrides, tenant).traceIdLabel()));
        }
        return writers.size() == 1 ? writers.getFirst() : new FanOutSink(writers);
    }

    /** The tenant's status at each receiver; empty if it has had no series. */
    public synchronized List<ReceiverStatus> status(TenantId tenant) {
        return tenants.getOrDefault(tenant, List.of()).stream().map(QueueSender::status).toList();
    }

    /**
     * Flushes the queues for at most {@code remote_write_flush_deadline}. If a receiver fails, the
     * rest stays on disk without a retry. Call it after all sinks are out of use.
     */
    @Override
    public synchronized void close() {
        closing.countDown();
        List<QueueSender> all = tenants.values().stream().flatMap(List::stream).toList();
        try {
            awaitEnd(all, config.remoteWriteFlushDeadline());
            all.forEach(QueueSender::giveUp);
            receivers.forEach(WriteEndpoint::close);
            awaitEnd(all, END);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            all.forEach(QueueSender::giveUp);
            receivers.forEach(WriteEndpoint::close);
        }
        for (QueueSender delivery : all) {
            ReceiverStatus left = delivery.status();
            if (left.waitingSamples() > 0) {
                log.info(
                        "{} samples for {} stay queued in {} until the next start",
                        left.waitingSamples(),
                        left.url(),
                        directory);
            }
        }
        if (lock != null) {
            lock.close();
        }
    }

    private static void awaitEnd(List<QueueSender> deliveries, Duration most)
            throws InterruptedException {
        long deadline = System.nanoTime() + most.toNanos();
        for (QueueSender delivery : deliveries) {
            var _ = delivery.awaitEnd(deadline);
        }
    }
}
