package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

import java.util.function.BooleanSupplier;

/**
 * The gauge by which each process reports whether it can reach the span log in Kafka. Thread-safe.
 */
public final class KafkaUpGauge {

    private KafkaUpGauge() {}

    /** Registers the gauge; {@code isUp} is called at each scrape, and must not block. */
    public static void register(MeterRegistry registry, BooleanSupplier isUp) {
        Gauge.builder("tempo_ingest_kafka_up", () -> isUp.getAsBoolean() ? 1 : 0)
                .register(registry);
    }
}
