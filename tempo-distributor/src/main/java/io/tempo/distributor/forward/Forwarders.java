package io.tempo.distributor.forward;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Scheduler;
import com.github.benmanes.caffeine.cache.Ticker;
import com.google.common.util.concurrent.Uninterruptibles;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.tempo.core.config.ForwarderConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Stores spans in another sink, then queues them for the tenant's forwarders. Each tenant and
 * forwarder has a queue of {@value #QUEUE_LENGTH} requests, and each forwarder an equal share of a
 * memory budget. Requests that do not fit or cannot be sent are dropped, counted and logged.
 * Thread-safe.
 */
public final class Forwarders implements SpanSink, AutoCloseable {

    static final int QUEUE_LENGTH = 100;

    private static final int WORKERS = 2;
    private static final Duration STOP_TIME = Duration.ofSeconds(3);

    /** Clients choose tenant ids, so a queue that gets no request for this long is released. */
    static final Duration IDLE_TIME = Duration.ofMinutes(5);

    /**
     * The most queues. An empty one takes about 1 kB, so all of them take less than 1% of the heap.
     */
    private static final long MAX_QUEUES = Runtime.getRuntime().maxMemory() >> 17;

    private record Target(Forwarder forwarder, MemoryAccount budget) {}

    private record QueueKey(TenantId tenant, String forwarder) {}

    private final Map<String, Target> targets = new HashMap<>();
    private final Map<QueueKey, Queue> queues;
    private final RateLimitedLogger warnings = new RateLimitedLogger(Forwarders.class);
    private final Function<TenantId, List<String>> namesOfTenant;
    private final SpanSink next;
    private final MeterRegistry registry;

    /**
     * Forwarders that connect when they first send.
     *
     * @param namesOfTenant the forwarders that are on for a tenant now
     * @param memoryBytes the memory for all queued requests
     * @throws IOException as {@link #check}
     */
    public Forwarders(
            List<ForwarderConfig> configs,
            Function<TenantId, List<String>> namesOfTenant,
            SpanSink next,
            long memoryBytes,
            MeterRegistry registry)
            throws IOException {
        this(configs, namesOfTenant, next, memoryBytes, registry, Ticker.systemTicker());
    }

    Forwarders(
            List<ForwarderConfig> configs,
            Function<TenantId, List<String>> namesOfTenant,
            SpanSink next,
            long memoryBytes,
            MeterRegistry registry,
            Ticker clock)
            throws IOException {
        // A released queue still sends what it has; then its threads end.
        this.queues =
                Caffeine.newBuilder()
                        .expireAfterAccess(IDLE_TIME)
                        .maximumSize(MAX_QUEUES)
                        .ticker(clock)
                        .scheduler(Scheduler.systemScheduler())
                        .executor(Runnable::run)
                        .<QueueKey, Queue>evictionListener(
                                (_, queue, _) -> registry.remove(queue.length))
                        .build()
                        .asMap();
        this.namesOfTenant = namesOfTenant;
        this.next = next;
        this.registry = registry;
        for (Forwarder forwarder : create(configs)) {
            targets.put(
                    forwarder.name(),
                    new Target(forwarder, new MemoryAccount(memoryBytes / configs.size())));
        }
    }

    /**
     * Checks {@code distributor.forwarders} without connecting.
     *
     * @throws IOException naming the key that is wrong
     */
    public static void check(List<ForwarderConfig> configs) throws IOException {
        create(configs).forEach(Forwarder::close);
    }

    private static List<Forwarder> create(List<ForwarderConfig> configs) throws IOException {
        List<Forwarder> all = new ArrayList<>();
        try {
            for (ForwarderConfig config : configs) {
                String key = "distributor.forwarders[" + all.size() + "]";
                if (all.stream().anyMatch(other -> other.name().equals(config.name()))) {
                    throw new IOException(key + ".name: " + config.name() + " is used twice");
                }
                all.add(new Forwarder(key, config));
            }
            return all;
        } catch (IOException e) {
            all.forEach(Forwarder::close);
            throw e;
        }
    }

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        // Stored first: a refused request comes again, and would be forwarded twice.
        PushResult result = next.push(tenant, batch);
        byte[] request = null;
        for (String name : namesOfTenant.apply(tenant)) {
            QueueKey key = new QueueKey(tenant, name);
            if (!targets.containsKey(name)) {
                warnings.warn(
                        key,
                        "tenant {} uses forwarder {}, which distributor.forwarders does not define;"
                                + " define it, or remove it from the tenant's overrides",
                        tenant,
                        name);
                continue;
            }
            request = request == null ? batch.encode(0, batch.spanCount()) : request;
            queues.computeIfAbsent(key, Queue::new).offer(request);
        }
        return result;
    }

    private final class Queue {

        private final QueueKey key;
        private final Target target;
        private final Gauge length;
        private final Counter pushes;
        private final Counter overflows;
        private final Counter sends;
        private final Counter sendFailures;
        private final Counter rejectedSpans;
        private final ThreadPoolExecutor workers =
                new ThreadPoolExecutor(
                        WORKERS,
                        WORKERS,
                        1,
                        TimeUnit.MINUTES,
                        new LinkedBlockingQueue<>(QUEUE_LENGTH),
                        Thread.ofVirtual().name("forwarder-", 0).factory());

        Queue(QueueKey key) {
            this.key = key;
            target = targets.get(key.forwarder);
            workers.allowCoreThreadTimeOut(true);
            Tags tags = Tags.of("name", key.forwarder, "tenant", key.tenant.value());
            pushes = registry.counter("tempo_distributor_queue_pushes_total", tags);
            overflows = registry.counter("tempo_distributor_queue_pushes_failures_total", tags);
            sends = registry.counter("tempo_distributor_forwarder_sends_total", tags);
            sendFailures =
                    registry.counter("tempo_distributor_forwarder_send_failures_total", tags);
            rejectedSpans =
                    registry.counter("tempo_distributor_forwarder_rejected_spans_total", tags);
            length =
                    Gauge.builder(
                                    "tempo_distributor_queue_length",
                                    workers,
                                    w -> w.getQueue().size())
                            .tags(tags)
                            .register(registry);
        }

        void offer(byte[] request) {
            pushes.increment();
            if (!target.budget.tryAcquire(request.length)) {
                drop(overflows, "its memory budget is used up");
                return;
            }
            try {
                workers.execute(() -> send(request));
            } catch (RejectedExecutionException full) {
                target.budget.release(request.length);
                drop(overflows, "its queue is full");
            }
        }

        private void send(byte[] request) {
            try {
                ForwardResult result = target.forwarder.forward(key.tenant, request);
                String problems = String.join("; ", result.problems());
                rejectedSpans.increment((double) result.rejectedSpans());
                if (result.failed()) {
                    drop(sendFailures, problems);
                } else if (result.rejectedSpans() > 0) {
                    warnings.warn(
                            rejectedSpans,
                            "forwarder {} lost spans of tenant {}: {}",
                            key.forwarder,
                            key.tenant,
                            problems);
                }
            } finally {
                target.budget.release(request.length);
                sends.increment();
            }
        }

        private void drop(Counter counter, String reason) {
            counter.increment();
            warnings.warn(
                    counter,
                    "forwarder {} dropped a request of tenant {}: {}",
                    key.forwarder,
                    key.tenant,
                    reason);
        }
    }

    /** Sends queued requests for a few seconds, and drops the rest. */
    @Override
    public void close() {
        queues.values().forEach(queue -> queue.workers.shutdown());
        long deadline = System.nanoTime() + STOP_TIME.toNanos();
        for (Queue queue : queues.values()) {
            Duration left = Duration.ofNanos(deadline - System.nanoTime());
            if (!Uninterruptibles.awaitTerminationUninterruptibly(queue.workers, left)) {
                queue.workers
                        .shutdownNow()
                        .forEach(_ -> queue.drop(queue.overflows, "the process is stopping"));
            }
        }
        targets.values().forEach(target -> target.forwarder.close());
    }
}
