package io.tempo.distributor.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

class IdleQueuesTest {

    /** The requests have no spans, so nothing connects to the endpoint. */
    private static final String CONFIG =
            """
            distributor:
              forwarders: [{name: copy, backend: otlpgrpc, otlpgrpc: {endpoints: ['unused.invalid:1']}}]
            """;

    @Test
    void theQueueOfATenantThatSendsNothingIsReleasedAndComesBack() throws Exception {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        AtomicLong nanos = new AtomicLong();
        SpanBatch empty = OtlpScanner.scan(new byte[0]);
        try (Forwarders forwarders =
                new Forwarders(
                        ConfigLoader.fromYaml(CONFIG).distributor().forwarders(),
                        _ -> List.of("copy"),
                        (_, _) -> PushResult.ALL_STORED,
                        1 << 20,
                        registry,
                        nanos::get)) {
            for (int i = 0; i < 100; i++) {
                forwarders.push(new TenantId("tenant-" + i), empty);
            }
            assertThat(registry.find("tempo_distributor_queue_length").gauges()).hasSize(100);

            nanos.addAndGet(2 * Forwarders.IDLE_TIME.toNanos());
            forwarders.push(new TenantId("tenant-7"), empty);
            assertThat(registry.find("tempo_distributor_queue_length").gauges())
                    .extracting(gauge -> gauge.getId().getTag("tenant"))
                    .containsExactly("tenant-7");
        }
    }
}
