package io.tempo.app.status;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.ingest.kafka.KafkaUpGauge;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.PartitionOwners;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Exports the live-stores and partitions that a process knows, under the names of Tempo's ring
 * metrics.
 */
public final class RingMetrics {

    private RingMetrics() {}

    public static void bind(PartitionOwners owners, MeterRegistry metrics) {
        KafkaUpGauge.register(metrics, () -> owners.unreadyReason().isEmpty());
        Supplier<Stream<List<LiveStoreMember>>> partitions =
                () -> owners.ownership().owners().stream();
        Gauge.builder(
                        "tempo_ring_members",
                        () -> partitions.get().flatMap(List::stream).distinct().count())
                .tags("name", "live-store", "state", "ACTIVE")
                .register(metrics);
        for (boolean pending : new boolean[] {false, true}) {
            Gauge.builder(
                            "tempo_partition_ring_partitions",
                            () -> partitions.get().filter(of -> of.isEmpty() == pending).count())
                    .tags("name", "livestore-partitions", "state", pending ? "Pending" : "Active")
                    .register(metrics);
        }
    }
}
