package io.tempo.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import org.junit.jupiter.api.Test;

final class TenantLabelLimitTest {

    @Test
    void aTenantThatIsGoneLeavesItsGaugeToALaterOne() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        TenantLabelLimit.install(registry, 2);
        for (int t = 0; t < 100; t++) {
            registry.counter("spans_total", "tenant", "t" + t).increment();
            Gauge gauge =
                    Gauge.builder("traces", () -> 7).tag("tenant", "t" + t).register(registry);
            if (t < 99) {
                registry.remove(gauge);
            }
        }
        assertThat(registry.scrape().lines().filter(line -> line.startsWith("traces")))
                .containsExactly("traces{tenant=\"t99\"} 7.0");
    }

    @Test
    void laterTenantsShareTheirCountersAndHaveNoGauges() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        TenantLabelLimit.install(registry, 2);
        for (int t = 0; t < 100; t++) {
            registry.counter("spans_total", "tenant", "t" + t, "reason", "r").increment(3);
            registry.counter("queries_total", "user", "t" + t).increment();
            Gauge.builder("traces", () -> 7).tag("tenant", "t" + t).register(registry);
        }
        registry.counter("late_total", "tenant", "t1").increment();
        Gauge.builder("memory", () -> 5).register(registry);

        assertThat(registry.scrape().lines().filter(line -> !line.startsWith("#")))
                .containsExactlyInAnyOrder(
                        "spans_total{reason=\"r\",tenant=\"t0\"} 3.0",
                        "spans_total{reason=\"r\",tenant=\"t1\"} 3.0",
                        "spans_total{reason=\"r\",tenant=\"__overflow__\"} 294.0",
                        "queries_total{user=\"t0\"} 1.0",
                        "queries_total{user=\"t1\"} 1.0",
                        "queries_total{user=\"__overflow__\"} 98.0",
                        "traces{tenant=\"t0\"} 7.0",
                        "traces{tenant=\"t1\"} 7.0",
                        "late_total{tenant=\"t1\"} 1.0",
                        "memory 5.0");
    }
}
