package io.tempo.metricsgen;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.metricsgen.processor.EdgeCounts;
import io.tempo.metricsgen.processor.ServiceGraphSettings;
import io.tempo.metricsgen.processor.UnmatchedService;

import java.util.List;

/**
 * The content of {@code /status/generator}, which helps to find out why a metric or an edge is
 * missing.
 */
final class GeneratorStatus {

    private final ArrayNode tenants;
    private final ArrayNode series;
    private final ArrayNode leftOut;
    private final ArrayNode unmatched;

    private GeneratorStatus(ObjectNode page) {
        tenants = page.putArray("tenants");
        leftOut = page.putArray("left_out");
        unmatched = page.putArray("spans_without_other_half");
        series = page.putArray("series");
    }

    static ObjectNode of(List<TenantStatus> all, MemoryAccount memory, long refusedSpans) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        page.put("memory_bytes", memory.used()).put("max_memory_bytes", memory.limit());
        if (refusedSpans > 0) {
            page.put(
                    "problem",
                    "%,d spans are in no metric because there was no memory for another tenant: raise the heap (-Xmx)"
                            .formatted(refusedSpans));
        } else if (all.isEmpty()) {
            page.put(
                    "problem",
                    "no spans have arrived for a tenant with processors "
                            + "(overrides.defaults.metrics_generator.processors)");
        }
        GeneratorStatus text = new GeneratorStatus(page);
        all.forEach(text::add);
        return page;
    }

    private void add(TenantStatus status) {
        ObjectNode tenant = tenants.addObject().put("tenant", status.tenant().value());
        ArrayNode processors = tenant.putArray("processors");
        status.settings().ifPresent(s -> s.processors().active().forEach(processors::add));
        tenant.put("spans", status.spans().received())
                .put("edges", status.spans().edges().edges())
                .put("series", status.series().activeSeries())
                .put("problem", status.problem());
        status.seriesByMetric()
                .forEach((metric, count) ->
                        series.addObject()
                                .put("tenant", status.tenant().value())
                                .put("metric", metric)
                                .put("series", count));
        status.settings()
                .ifPresent(settings -> {
                    spans(status, settings);
                    limits(status, settings);
                    settings.processors()
                            .serviceGraphs()
                            .map(ServiceGraphSettings::config)
                            .ifPresent(config -> edges(status, config));
                });
    }

    private void spans(TenantStatus status, GeneratorSettings settings) {
        leftOut(
                status,
                status.leftOut(),
                "spans",
                "the generator could not keep up: it needs more CPU");
        leftOut(
                status,
                status.spans().outsideSlack(),
                "spans",
                "they ended more than %d s before or after they arrived (metrics_ingestion_time_range_slack)"
                        .formatted(settings.slack().toSeconds()));
        leftOut(
                status,
                status.spans().filtered(),
                "spans in span metrics",
                "a filter policy excludes them (processor.span_metrics.filter_policies)");
        leftOut(
                status,
                status.spans().invalid(),
                "spans in span metrics",
                "a label value is not valid UTF-8");
    }

    private void limits(TenantStatus status, GeneratorSettings settings) {
        String overflow =
                "updates of new series, which are counted in metric_overflow=\"true\" instead";
        leftOut(
                status,
                status.series().seriesLimited(),
                overflow,
                "the limit of %,d series is reached (max_active_series); the demand is about %,d"
                        .formatted(
                                settings.limits().activeSeries(), status.series().seriesWanted()));
        leftOut(
                status,
                status.series().entitiesLimited(),
                overflow,
                "the limit of %,d label sets is reached (max_active_entities); the demand is about %,d"
                        .formatted(settings.limits().entities(), status.series().entitiesWanted()));
        leftOut(
                status,
                status.series().memoryLimited(),
                overflow,
                "the tenant's share of the memory for series is used up: raise the heap (-Xmx) or"
                        + " set span_name_sanitization");
        status.labels()
                .forEach((label, counts) ->
                        leftOut(
                                status,
                                counts.limited(),
                                "values of label " + label,
                                "the limit of %,d values is reached (max_cardinality_per_label); the demand is about %,d"
                                        .formatted(
                                                settings.limits().valuesPerLabel(),
                                                counts.wanted())));
    }

    private void edges(TenantStatus status, MetricsGeneratorConfig.ServiceGraphs config) {
        EdgeCounts edges = status.spans().edges();
        String what = "spans in the service graph";
        leftOut(
                status,
                edges.filtered(),
                what,
                "a filter policy excludes them (processor.service_graphs.filter_policies)");
        leftOut(
                status,
                edges.dropped(),
                what,
                config.maxItems() > 0
                        ? "they or their other half were evicted: at most %,d may wait (processor.service_graphs.max_items)"
                                .formatted(edges.mostWaiting())
                        : "they or their other half were evicted: the memory for waiting spans was"
                                + " full; raise the heap (-Xmx)");
        leftOut(status, edges.nameless(), what, "their resource has no service.name");
        leftOut(
                status,
                edges.invalid(),
                "edges of the service graph",
                "a label value is not valid UTF-8");
        long seconds = config.waitForOtherHalf().toSeconds();
        String client =
                "no server span arrived within %d s, and the span has none of the peer_attributes %s"
                        .formatted(seconds, String.join(", ", config.peerAttributes()));
        String server =
                "the client span did not arrive within %d s: the caller sends no spans, sends them later, or samples differently"
                        .formatted(seconds);
        for (UnmatchedService service : status.unmatched()) {
            unmatched
                    .addObject()
                    .put("tenant", status.tenant().value())
                    .put("service", service.service())
                    .put("side", service.client() ? "client" : "server")
                    .put("spans", service.spans())
                    .put("why", service.client() ? client : server)
                    .put("example_trace", service.example().toString());
        }
    }

    private void leftOut(TenantStatus status, long count, String what, String why) {
        if (count > 0) {
            leftOut.addObject()
                    .put("tenant", status.tenant().value())
                    .put("count", count)
                    .put("what", what)
                    .put("why", why);
        }
    }
}
