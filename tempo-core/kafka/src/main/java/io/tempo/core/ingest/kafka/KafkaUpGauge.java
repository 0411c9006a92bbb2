package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

import java.util.function.BooleanSupplier;

/** The metric by which each process says whether it can use the span log. Thread-safe. */
public final class KafkaUpGauge {

    private KafkaUpGauge() {}

    /** Registers the gauge; {@code isUp} is called at each scrape, and must not block. */
    public static void register(MeterRegistry registry, BooleanSupplier isUp) {
        Gauge.builder("tempo_ingest_kafka_up", () -> isUp.getAsBoolean() ? 1 : 0)
                .register(registry);
    }
}
