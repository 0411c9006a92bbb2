package io.tempo.metricsgen;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_CLIENT;
import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.QueryValidator;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.testing.MutableClock;
import io.tempo.metricsgen.processor.SentSpans;
import io.tempo.metricsgen.series.KeptSeries;
import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.SampleSink;
import io.tempo.metricsgen.series.SeriesExemplar;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

class MetricsGeneratorTest {

    private static final TenantId SHOP = new TenantId("shop");
    private static final TenantId OTHER = new TenantId("other");
    private static final String CALLS = "traces_spanmetrics_calls_total";

    private final MutableClock clock = new MutableClock(Instant.ofEpochMilli(SentSpans.NOW));
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final Map<TenantId, KeptSeries> sinks = new HashMap<>();
    private boolean sinksFail;
    private Path limits;
    private Overrides overrides;
    private MetricsGenerator generator;

    @TempDir private Path folder;

    /** Tenants have the limits that are written; see {@link #limits}. */
    private void start(String yaml, String ofTenants) throws IOException {
        limits = Files.writeString(folder.resolve("limits.yaml"), ofTenants);
        LoadedConfig loaded =
                ConfigLoader.loadYaml(
                        "config",
                        """
                        multitenancy_enabled: true
                        overrides:
                          per_tenant_override_config: '%s'
                          per_tenant_override_period: 0s
                        metrics_generator:
                          instance_id: me
                          registry: {inject_tenant_id_as: tenant, external_labels: {zone: a}}
                          %s
                        """
                                .formatted(limits, yaml),
                        QueryValidator.REFUSE_ALL);
        overrides = Overrides.start(loaded, new SimpleMeterRegistry());
        generator =
                new MetricsGenerator(
                        loaded.config(),
                        overrides,
                        Optional.of(this::sink),
                        new MemoryAccount(1 << 20),
                        clock,
                        meters);
    }

    private KeptSeries sink(TenantId tenant) throws IOException {
        if (sinksFail) {
            throw new IOException("no space left on device");
        }
        return sinks.computeIfAbsent(tenant, t -> new KeptSeries());
    }

    @AfterEach
    void close() {
        generator.close();
        overrides.close();
    }

    private void limits(String yaml) throws IOException {
        Files.writeString(limits, yaml);
        overrides.reload();
    }

    private void tickAfter(int seconds) {
        clock.advance(Duration.ofSeconds(seconds));
        generator.tick();
    }

    private static SentSpans request() {
        return new SentSpans().service("shop").span(SPAN_KIND_SERVER, 1, 0, "GET /", 1);
    }

    @Test
    void seriesGoToTheTenantsSinkWhenTheIntervalHasPassed() throws IOException {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        assertThat(page().path("problem").asText()).contains("no spans");
        generator.add(SHOP, request().batch());
        generator.add(OTHER, request().batch());
        tickAfter(14);
        assertThat(sinks.get(SHOP).moments).isEmpty();

        tickAfter(1);

        assertThat(sinks).containsOnlyKeys(SHOP);
        assertThat(sinks.get(SHOP).values(CALLS))
                .isEqualTo(
                        Map.of(
                                "{__metrics_gen_instance=\"me\",service=\"shop\",span_kind=\"SPAN_KIND_SERVER\",span_name=\"GET"
                                    + " /\",status_code=\"STATUS_CODE_UNSET\",tenant=\"shop\",zone=\"a\"}",
                                1.0));
        assertThat(
                        meters.get("tempo_metrics_generator_registry_active_series")
                                .tag("tenant", "shop")
                                .gauge()
                                .value())
                .isOne();
        assertThat(
                        meters.get("tempo_metrics_generator_spans_received_total")
                                .tag("tenant", "shop")
                                .counter()
                                .count())
                .isOne();
    }

    @Test
    void processorsFollowTheLimits() throws IOException {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        generator.add(SHOP, request().batch());
        tickAfter(15);

        limits(
                """
                overrides:
                  shop:
                    metrics_generator:
                      processors: [service-graphs-request, span-metrix]
                      max_active_series: 7
                """);
        tickAfter(15);
        generator.add(SHOP, request().batch());
        tickAfter(15);

        KeptSeries series = sinks.get(SHOP);
        assertThat(series.moments.stream().flatMap(moment -> moment.ended().stream()))
                .singleElement()
                .asString()
                .startsWith(CALLS);
        assertThat(series.last().values()).hasSize(1);
        assertThat(series.values("traces_service_graph_request_total")).hasSize(1);
        assertThat(page().at("/tenants/0/problem").asText())
                .isEqualTo("unknown processors: span-metrix");
        assertThat(meters.get("tempo_metrics_generator_registry_max_active_series").gauge().value())
                .isEqualTo(7);
        assertThat(meters.get("tempo_metrics_generator_spans_received_total").counter().count())
                .isEqualTo(2);
    }

    @Test
    void settingsThatCannotBeUsedChangeNothing() throws IOException {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        generator.add(SHOP, request().batch());

        limits(
                """
                overrides:
                  shop:
                    metrics_generator:
                      processors: [span-metrics-count]
                      processor: {span_metrics: {filter_policies: [{}]}}
                """);
        tickAfter(15);
        generator.add(SHOP, request().batch());
        tickAfter(15);

        assertThat(sinks.get(SHOP).values(CALLS)).containsValue(2.0);
        assertThat(page().at("/tenants/0/problem").asText()).contains("filter_policies");
    }

    @Test
    void theEndIsTold() throws IOException {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        generator.add(SHOP, request().batch());

        generator.close();

        KeptSeries series = sinks.get(SHOP);
        assertThat(series.moments.getFirst().values()).containsValue(0.0);
        assertThat(series.moments.get(1).values()).containsValue(1.0);
        assertThat(series.moments.stream().flatMap(moment -> moment.ended().stream())).hasSize(1);
    }

    private static final String ALL =
            "overrides: {'*': {metrics_generator: {processors: [span-metrics, service-graphs]}}}";

    private static SentSpans spansWithIds(int from, int to) {
        SentSpans spans = new SentSpans().service("shop");
        for (int i = from; i < to; i++) {
            spans.span(SPAN_KIND_SERVER, i + 1, 0, "GET /orders/" + i, 1);
        }
        return spans;
    }

    @Test
    void aTenantWithIdsInItsSpanNamesLeavesMemoryForLaterTenants() throws IOException {
        start("", ALL);
        for (int i = 0; i < 20_000; i += 100) {
            generator.add(SHOP, spansWithIds(i, i + 100).batch());
        }
        generator.add(OTHER, spansWithIds(0, 100).batch());
        tickAfter(15);

        assertThat(sinks.get(SHOP).values(CALLS).keySet())
                .anyMatch(series -> series.contains("metric_overflow"));
        assertThat(sinks.get(SHOP).values(CALLS).values().stream().mapToDouble(v -> v).sum())
                .isEqualTo(20_000);
        assertThat(sinks.get(OTHER).values(CALLS).keySet())
                .hasSize(100)
                .noneMatch(series -> series.contains("metric_overflow"));
    }

    @Test
    void theMemoryWarningIsRepeatedOnlyIfMoreWasRefused() throws IOException {
        start("", ALL);
        assertThat(generator.memoryWarning()).isEmpty();

        generator.add(SHOP, spansWithIds(0, 20_000).batch());
        assertThat(generator.memoryWarning().orElseThrow()).contains("[shop]", "-Xmx");
        assertThat(generator.memoryWarning()).isEmpty();

        for (int i = 0; i < 500; i++) {
            generator.add(new TenantId("t" + i), request().batch());
        }
        assertThat(generator.memoryWarning()).isPresent();
        assertThat(generator.memoryWarning()).isEmpty();
    }

    @Test
    void spansAreCountedAsDiscardedWhileTheSinkCannotBeOpened() throws IOException {
        start("", ALL);
        sinksFail = true;
        generator.add(SHOP, spansWithIds(0, 3).batch());
        generator.add(SHOP, spansWithIds(3, 5).batch());
        sinksFail = false;
        tickAfter(60);
        generator.add(SHOP, request().batch());

        assertThat(sinks).containsOnlyKeys(SHOP);
        assertThat(
                        meters.get("tempo_metrics_generator_spans_discarded_total")
                                .tags("tenant", "shop", "reason", "storage_failed")
                                .counter()
                                .count())
                .isEqualTo(5);
    }

    @Test
    void tenantsBeyondTheBudgetAreRefusedAndIdleOnesGiveTheirMemoryBack() throws IOException {
        start("", ALL);
        for (int i = 0; i < 500; i++) {
            generator.add(new TenantId("t" + i), request().batch());
        }
        assertThat(page().path("problem").asText())
                .contains("no memory for another tenant", "-Xmx");
        assertThat(page().path("memory_bytes").asLong()).isLessThanOrEqualTo(1 << 20);

        tickAfter(15);
        tickAfter(16 * 60);
        assertThat(page().path("tenants")).isEmpty();
        assertThat(page().path("memory_bytes").asLong()).isZero();

        TenantId returning = new TenantId("t0");
        generator.add(
                returning,
                new SentSpans()
                        .at(clock.millis())
                        .service("shop")
                        .span(SPAN_KIND_SERVER, 1, 0, "GET /", 1)
                        .batch());
        tickAfter(15);
        assertThat(sinks.get(returning).values(CALLS)).containsValue(1.0);
        assertThat(
                        meters.get("tempo_metrics_generator_registry_active_series")
                                .tag("tenant", "t0")
                                .gauge()
                                .value())
                .isPositive();
    }

    /**
     * Spans arrive, and stale series are removed, while a reader is between two parts of a page.
     */
    @Test
    void aSlowReaderGetsEachLastingSeriesOnce() throws IOException {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        generator.add(SHOP, spansWithIds(0, 300).batch());
        tickAfter(15);
        List<String> shown = new ArrayList<>();
        generator.show(
                SHOP,
                new KeptSeries() {
                    private boolean waited;

                    @Override
                    public void sample(Labels labels, double value, SeriesExemplar exemplar) {
                        shown.add(labels.toString());
                    }

                    @Override
                    public void flush() {
                        if (!waited) {
                            waited = true;
                            clock.advance(Duration.ofMinutes(16));
                            SentSpans odd = new SentSpans().at(clock.millis()).service("shop");
                            for (int i = 1; i < 300; i += 2) {
                                odd.span(SPAN_KIND_SERVER, i, 0, "GET /orders/" + i, 1);
                            }
                            CompletableFuture.runAsync(
                                            () -> {
                                                generator.add(SHOP, odd.batch());
                                                generator.tick();
                                            })
                                    .join();
                        }
                    }
                },
                false);

        assertThat(shown).doesNotHaveDuplicates().hasSizeLessThan(300);
        assertThat(shown)
                .filteredOn(series -> series.matches(".*orders/\\d*[13579]\".*"))
                .hasSize(150);
    }

    @Test
    void attributesCannotForgeTheTenantOrAnExternalLabel() throws IOException {
        start(
                "processor: {span_metrics: {dimensions: [tenant, zone], enable_target_info: true}}",
                ALL);
        for (String forged : List.of("bank", "till")) {
            generator.add(
                    SHOP,
                    new SentSpans()
                            .resource(
                                    "service.name",
                                    "shop",
                                    "tenant",
                                    forged,
                                    "zone",
                                    forged,
                                    "job",
                                    "nightly",
                                    "span_name",
                                    "x")
                            .span(SPAN_KIND_SERVER, 1, 0, "GET /", 1)
                            .batch());
        }
        tickAfter(15);

        assertThat(sinks.get(SHOP).values(CALLS)).hasSize(1).containsValue(2.0);
        assertThat(sinks.get(SHOP).values(CALLS).keySet())
                .allMatch(series -> series.endsWith("tenant=\"shop\",zone=\"a\"}"));
        assertThat(sinks.get(SHOP).values("traces_target_info"))
                .containsOnlyKeys(
                        "{__job=\"nightly\",__metrics_gen_instance=\"me\",__span_name=\"x\",job=\"shop\",tenant=\"shop\",zone=\"a\"}");
    }

    @Test
    void labelNamesAreCutNumbersArePlainAndBucketsAreSorted() throws IOException {
        String longName = "n".repeat(1030);
        start(
                "processor: {span_metrics: {dimensions: [user, total, %s], histogram_buckets: [2, 0.5, 2]}}"
                        .formatted(longName),
                "overrides: {shop: {metrics_generator:" + " {processors: [span-metrics]}}}");
        generator.add(
                SHOP,
                new SentSpans()
                        .resource(
                                "service.name",
                                "shop",
                                "user",
                                "abcdefg",
                                "total",
                                25000000.5,
                                longName,
                                "v")
                        .span(SPAN_KIND_SERVER, 1, 0, "GET /basket", 1)
                        .batch());
        tickAfter(15);

        assertThat(sinks.get(SHOP).values(CALLS).keySet())
                .singleElement()
                .asString()
                .contains(
                        "user=\"abcdefg\"",
                        "total=\"25000000.5\"",
                        "span_name=\"GET /basket\"",
                        "," + "n".repeat(1024) + "=\"v\"");
        Map<String, Double> buckets = new HashMap<>();
        sinks.get(SHOP)
                .values("traces_spanmetrics_latency_bucket")
                .forEach((series, count) ->
                        buckets.put(series.replaceAll(".*le=\"(.*?)\".*", "$1"), count));
        assertThat(buckets).isEqualTo(Map.of("0.5", 0.0, "2", 1.0, "+Inf", 1.0));
    }

    @Test
    void spansUpToTenMinutesLateAreCounted() throws IOException {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        for (int seconds : new int[] {2, 35, 300, 600, 601}) {
            SentSpans late = new SentSpans().at(clock.millis() - 1000L * seconds).service("shop");
            generator.add(SHOP, late.span(SPAN_KIND_SERVER, 1, 0, "GET /", 1).batch());
        }
        tickAfter(15);

        assertThat(sinks.get(SHOP).values(CALLS).values()).containsExactly(4.0);
    }

    private JsonNode page() {
        return generator.page().content().get();
    }

    @Test
    void thePageSaysWhatIsMissingAndWhy() throws IOException {
        start(
                "processor: {service_graphs: {wait: 5s, peer_attributes: [peer.service]}}",
                """
                overrides:
                  shop:
                    metrics_generator:
                      processors: [service-graphs, span-metrics-count]
                      max_cardinality_per_label: 1
                      ingestion_time_range_slack: 20s
                """);
        generator.add(
                SHOP,
                new SentSpans()
                        .service("web")
                        .span(SPAN_KIND_CLIENT, 1, 0, "GET /1", 1)
                        .span(SPAN_KIND_CLIENT, 2, 0, "GET /2", 1)
                        .batch());
        clock.advance(Duration.ofMinutes(1));
        generator.add(SHOP, request().batch());
        tickAfter(5);

        JsonNode page = page();

        assertThat(page.at("/tenants/0/spans").asInt()).isEqualTo(3);
        assertThat(page.at("/series/0/metric").asText()).startsWith("traces_");
        assertThat(page.at("/left_out").findValuesAsText("why"))
                .contains(
                        "they ended more than 20 s before or after they arrived"
                                + " (metrics_ingestion_time_range_slack)",
                        "the limit of 1 values is reached (max_cardinality_per_label); the demand"
                                + " is about 2");
        assertThat(page.at("/spans_without_other_half/0/service").asText()).isEqualTo("web");
        assertThat(page.at("/spans_without_other_half/0/spans").asInt()).isEqualTo(2);
        assertThat(page.at("/spans_without_other_half/0/why").asText())
                .isEqualTo(
                        "no server span arrived within 5 s, and the span has none of the"
                                + " peer_attributes peer.service");
    }

    /** Senders get a response even while the generator is blocked. */
    @Test
    void storedSpansDoNotWaitToBeLookedAt() throws Exception {
        start("", "overrides: {shop: {metrics_generator: {processors: [span-metrics-count]}}}");
        generator.add(SHOP, request().batch());
        CountDownLatch held = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        SampleSink looker =
                new KeptSeries() {
                    @Override
                    public void begin(long timeMillis) {
                        super.begin(timeMillis);
                        held.countDown();
                        try {
                            release.await();
                        } catch (InterruptedException e) {
                            throw new AssertionError(e);
                        }
                    }
                };
        Thread reader = Thread.startVirtualThread(() -> generator.show(SHOP, looker, false));
        held.await();
        int bytes = request().batch().body().length;
        int[] stored = new int[1];
        try (GeneratorFeedingSink tap =
                new GeneratorFeedingSink(
                        (tenant, batch) -> {
                            stored[0] += batch.spanCount();
                            return PushResult.ALL_STORED;
                        },
                        generator,
                        new MemoryAccount(3L * bytes))) {
            for (int i = 0; i < 10; i++) {
                tap.push(SHOP, request().batch());
            }
            assertThat(stored[0]).isEqualTo(10);
            release.countDown();
            reader.join();
        }
        tickAfter(15);

        double seen = sinks.get(SHOP).values(CALLS).values().iterator().next() - 1;
        double missed =
                meters.get("tempo_metrics_generator_spans_discarded_total")
                        .tag("reason", "overloaded")
                        .counter()
                        .count();
        assertThat(missed).isPositive();
        assertThat(seen + missed).isEqualTo(10);
        assertThat(page().at("/left_out/0/count").asInt()).isEqualTo((int) missed);
    }
}
