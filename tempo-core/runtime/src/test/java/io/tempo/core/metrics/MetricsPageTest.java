package io.tempo.core.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;

import org.junit.jupiter.api.Test;

final class MetricsPageTest {

    @Test
    void metersHaveTemposNames() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        String jobs = "tempo_backend_scheduler_jobs_created_total";
        registry.counter(jobs, "tenant", "a").increment();
        registry.counter(jobs, "tenant", "tempo_backend_scheduler_jobs_total").increment(2);
        registry.counter("tempo_backend_scheduler_compaction_jobs_created_total").increment(3);
        registry.counter("tempo_receiver_refused_spans").increment(4);
        registry.gauge("tempodb_backend_bytes_total", this, _ -> 5);
        registry.counter("tempodb_backend_bytes_read_total").increment(6);

        assertThat(MetricsPage.of(registry).lines().filter(line -> !line.startsWith("#")))
                .containsExactlyInAnyOrder(
                        jobs + "{tenant=\"a\"} 1.0",
                        jobs + "{tenant=\"tempo_backend_scheduler_jobs_total\"} 2.0",
                        "tempo_backend_scheduler_compaction_jobs_created_total 3.0",
                        "tempo_receiver_refused_spans 4.0",
                        "tempodb_backend_bytes_total 5.0",
                        "tempodb_backend_bytes_read_total 6.0");
    }
}
