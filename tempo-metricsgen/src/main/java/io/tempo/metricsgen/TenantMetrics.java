package io.tempo.metricsgen;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.noop.NoopGauge;
import io.tempo.core.model.TenantId;
import io.tempo.metricsgen.processor.EdgeCounts;
import io.tempo.metricsgen.processor.ProcessedSpanCounts;
import io.tempo.metricsgen.processor.ProcessorSettings;
import io.tempo.metricsgen.registry.RegistryCounts;
import io.tempo.metricsgen.registry.SeriesRegistry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * The metrics-generator's own metrics about a tenant, under the names that Tempo's dashboards use.
 * Not thread-safe.
 */
final class TenantMetrics {

    private static final String PREFIX = "tempo_metrics_generator_";
    private static final String REGISTRY = PREFIX + "registry_";
    private static final String GRAPHS = PREFIX + "processor_service_graphs_";

    private static final RegistryCounts NO_SERIES =
            new RegistryCounts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    private final MeterRegistry meters;
    private final Tags tenant;
    private final List<Rising<ProcessedSpanCounts>> ofSpans;
    private final List<Rising<RegistryCounts>> ofSeries;
    private final Map<String, Rising<SeriesRegistry.LabelCounts>> ofLabels = new HashMap<>();
    private final List<Gauge> gauges = new ArrayList<>();
    private final Counter leftOut;
    private final Counter updateFailed;
    private final Counter collections;
    private long droppedBefore;

    private volatile ProcessedSpanCounts spans = ProcessedSpanCounts.NONE;
    private volatile RegistryCounts series = NO_SERIES;
    private volatile Map<String, SeriesRegistry.LabelCounts> labels = Map.of();
    private volatile Set<String> active = Set.of();
    private volatile int maxSeries;

    /** A counter that follows a total which may be reset. */
    private static final class Rising<T> {
        private final Counter counter;
        private final ToLongFunction<T> value;
        private long last;

        Rising(Counter counter, ToLongFunction<T> value) {
            this.counter = counter;
            this.value = value;
        }

        void follow(T counts) {
            long now = value.applyAsLong(counts);
            counter.increment((double) (now - last));
            last = now;
        }

        void beginAnew() {
            last = 0;
        }
    }

    TenantMetrics(TenantId id, MeterRegistry meters) {
        this.meters = meters;
        tenant = Tags.of("tenant", id.value());
        ofSpans =
                List.of(
                        rising(
                                PREFIX + "spans_received_total",
                                tenant,
                                ProcessedSpanCounts::received),
                        rising(
                                PREFIX + "bytes_received_total",
                                tenant,
                                ProcessedSpanCounts::receivedBytes),
                        discarded("outside_metrics_ingestion_slack", "all", s -> s.outsideSlack()),
                        discarded("span_metrics_filtered", "span-metrics", s -> s.filtered()),
                        discarded("invalid_utf8", "span-metrics", s -> s.invalid()),
                        discarded(
                                "service_graphs_filtered",
                                "service-graphs",
                                s -> s.edges().filtered()),
                        discarded("invalid_utf8", "service-graphs", s -> s.edges().invalid()),
                        rising(
                                REGISTRY + "spans_sanitized_total",
                                tenant,
                                ProcessedSpanCounts::sanitized),
                        rising(
                                GRAPHS + "edges_total",
                                tenant,
                                (ProcessedSpanCounts s) -> s.edges().edges()),
                        expired("SPAN_KIND_CLIENT", EdgeCounts::expiredClients),
                        expired("SPAN_KIND_SERVER", EdgeCounts::expiredServers));
        ofSeries =
                List.of(
                        rising(
                                REGISTRY + "series_added_total",
                                tenant,
                                RegistryCounts::seriesAdded),
                        rising(
                                REGISTRY + "series_removed_total",
                                tenant,
                                RegistryCounts::seriesRemoved),
                        rising(
                                REGISTRY + "series_limited_total",
                                tenant,
                                (RegistryCounts r) -> r.seriesLimited() + r.memoryLimited()),
                        rising(
                                REGISTRY + "entities_added_total",
                                tenant,
                                RegistryCounts::entitiesAdded),
                        rising(
                                REGISTRY + "entities_removed_total",
                                tenant,
                                RegistryCounts::entitiesRemoved),
                        rising(
                                REGISTRY + "entities_limited_total",
                                tenant,
                                RegistryCounts::entitiesLimited));
        leftOut = meters.counter(PREFIX + "spans_discarded_total", discarded("overloaded", "all"));
        updateFailed = meters.counter(PREFIX + "active_processors_update_failed_total", tenant);
        collections = meters.counter(REGISTRY + "collections_total", tenant);
        gauge(REGISTRY + "active_series", m -> m.series.activeSeries());
        gauge(REGISTRY + "max_active_series", m -> m.maxSeries);
        gauge(REGISTRY + "active_entities", m -> m.series.entities());
        gauge(REGISTRY + "active_series_demand_estimate", m -> m.series.seriesWanted());
        gauge(REGISTRY + "post_sanitization_demand_estimate", m -> m.series.seriesWouldBe());
        gauge(REGISTRY + "entity_demand_estimate", m -> m.series.entitiesWanted());
        // A counter whose name lacks the {@code _total} suffix.
        gauge(GRAPHS + "dropped_spans", m -> m.droppedBefore + m.spans.edges().dropped());
        for (String name : ProcessorSettings.NAMES) {
            gauge(
                    PREFIX + "active_processors",
                    tenant.and("processor", name),
                    m -> m.active.contains(name) ? 1 : 0);
        }
    }

    /** Counts spans of a tenant that has no generator because its sink cannot be opened. */
    static void withoutSink(TenantId id, int spanCount, MeterRegistry meters) {
        Tags tags = Tags.of("tenant", id.value(), "reason", "storage_failed", "processor", "all");
        meters.counter(PREFIX + "spans_discarded_total", tags).increment(spanCount);
    }

    private void gauge(String name, ToDoubleFunction<TenantMetrics> value) {
        gauge(name, tenant, value);
    }

    private void gauge(String name, Tags tags, ToDoubleFunction<TenantMetrics> value) {
        Gauge gauge = Gauge.builder(name, this, value).tags(tags).register(meters);
        // Beyond the limit on labelled tenants the registry denies gauges.
        if (!(gauge instanceof NoopGauge)) {
            gauges.add(gauge);
        }
    }

    /** Removes the gauges, so that a later generator of the tenant can register its own. */
    void close() {
        gauges.forEach(meters::remove);
    }

    private <T> Rising<T> rising(String name, Iterable<Tag> tags, ToLongFunction<T> value) {
        return new Rising<>(meters.counter(name, tags), value);
    }

    private Rising<ProcessedSpanCounts> discarded(
            String reason, String processor, ToLongFunction<ProcessedSpanCounts> value) {
        return rising(PREFIX + "spans_discarded_total", discarded(reason, processor), value);
    }

    private Tags discarded(String reason, String processor) {
        return tenant.and("reason", reason, "processor", processor);
    }

    private Rising<ProcessedSpanCounts> expired(String kind, ToLongFunction<EdgeCounts> value) {
        return rising(
                GRAPHS + "expired_edges",
                tenant.and("unmatched_span_kind", kind),
                s -> value.applyAsLong(s.edges()));
    }

    void spans(ProcessedSpanCounts now) {
        spans = now;
        ofSpans.forEach(rising -> rising.follow(now));
    }

    /** The processors were replaced: the totals given to {@link #spans} start again at zero. */
    void beginAnew() {
        droppedBefore += spans.edges().dropped();
        spans = ProcessedSpanCounts.NONE;
        ofSpans.forEach(Rising::beginAnew);
    }

    void series(RegistryCounts now, Map<String, SeriesRegistry.LabelCounts> nowByLabel) {
        series = now;
        labels = nowByLabel;
        ofSeries.forEach(rising -> rising.follow(now));
        nowByLabel.forEach(
                (name, counts) -> ofLabels.computeIfAbsent(name, this::label).follow(counts));
    }

    private Rising<SeriesRegistry.LabelCounts> label(String name) {
        Tags tags = tenant.and("label_name", name);
        gauge(
                REGISTRY + "label_cardinality_demand_estimate",
                tags,
                m -> m.labels.containsKey(name) ? m.labels.get(name).wanted() : 0);
        return rising(
                REGISTRY + "label_values_limited_total", tags, SeriesRegistry.LabelCounts::limited);
    }

    /** Reports the limit of series; 0 for none. */
    void maxSeries(int limit) {
        maxSeries = limit;
    }

    /** Reports the enabled processors. */
    void active(Set<String> names) {
        active = names;
    }

    void leftOut(int spanCount) {
        leftOut.increment(spanCount);
    }

    void updateFailed() {
        updateFailed.increment();
    }

    void collected() {
        collections.increment();
    }
}
