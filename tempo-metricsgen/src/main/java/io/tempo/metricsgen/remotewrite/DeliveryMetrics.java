package io.tempo.metricsgen.remotewrite;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.tempo.core.model.TenantId;

import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;

/**
 * Remote write metrics of one tenant and receiver, under the names that Prometheus and Tempo use.
 */
final class DeliveryMetrics {

    private static final String PREFIX = "prometheus_remote_storage_";

    private final MeterRegistry registry;
    private final Tags tags;
    private final Counts sent;
    private final Counts failed;
    private final Counts retried;
    private final Counter bytes;
    private final Timer duration;

    /** Timestamps of the newest collected and the newest sent samples; unix seconds. */
    private volatile double highestCollected;

    private volatile double highestSent;

    /** The counters for samples, histograms and exemplars. */
    private record Counts(Counter samples, Counter histograms, Counter exemplars) {

        void add(SampleCounts counts) {
            samples.increment(counts.samples());
            histograms.increment(counts.histograms());
            exemplars.increment(counts.exemplars());
        }
    }

    DeliveryMetrics(MeterRegistry registry, TenantId tenant, WriteEndpoint receiver) {
        this.registry = registry;
        tags =
                Tags.of(
                        "tenant",
                        tenant.value(),
                        "remote_name",
                        receiver.name(),
                        "url",
                        receiver.url());
        sent = counts("", tags);
        failed = counts("_failed", tags);
        retried = counts("_retried", tags);
        bytes = registry.counter(PREFIX + "bytes_total", tags);
        duration =
                Timer.builder(PREFIX + "sent_batch_duration_seconds").tags(tags).register(registry);
        gauge("highest_timestamp_in_seconds", this, m -> m.highestCollected);
        gauge("queue_highest_sent_timestamp_seconds", this, m -> m.highestSent);
    }

    private Counts counts(String what, Tags all) {
        return new Counts(
                registry.counter(PREFIX + "samples" + what + "_total", all),
                registry.counter(PREFIX + "histograms" + what + "_total", all),
                registry.counter(PREFIX + "exemplars" + what + "_total", all));
    }

    private <T> void gauge(String name, T source, ToDoubleFunction<T> value) {
        Gauge.builder(PREFIX + name, source, value).tags(tags).register(registry);
    }

    /** Registers the gauges of the queue. */
    void watch(DiskQueue queue) {
        gauge("samples_pending", queue, q -> q.counts().samples());
        gauge("histograms_pending", queue, q -> q.counts().histograms());
        gauge("exemplars_pending", queue, q -> q.counts().exemplars());
    }

    /** Records the timestamp of queued samples. */
    void collected(long timeMillis) {
        highestCollected = timeMillis / 1000.0;
    }

    /** Counts samples that the receiver accepted. */
    void sent(QueuedRequest request, long nanos) {
        sent.add(request.counts());
        bytes.increment(request.bodyLength());
        duration.record(nanos, TimeUnit.NANOSECONDS);
        highestSent = Math.max(highestSent, request.timeMillis() / 1000.0);
    }

    /** Counts samples that the receiver rejected permanently. */
    void failed(SampleCounts counts) {
        failed.add(counts);
    }

    /** Counts samples that will be retried. */
    void retried(SampleCounts counts) {
        retried.add(counts);
    }

    /**
     * Counts samples that were dropped unsent.
     *
     * @param reason {@code queue_full}, {@code queue_failed} or {@code too_old}
     */
    void dropped(SampleCounts counts, String reason) {
        counts("_dropped", tags.and("reason", reason)).add(counts);
    }
}
