package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.stream.Stream;

/** The hash ranges that are measured from the traces of each partition. */
final class PartitionRangesTest {

    private static final int TRACES = 20_000;

    /** The ids count up, which the hash must spread. */
    private static List<HashRange> measure(String tenant, int partitions) {
        TracePartitioner partitioner = new TracePartitioner(new TenantId(tenant));
        List<HashRange.Builder> ranges =
                Stream.generate(() -> new HashRange.Builder(tenant)).limit(partitions).toList();
        for (int id = 1; id <= TRACES; id++) {
            ranges.get(partitioner.partition(0, id, partitions)).add(0, id);
        }
        return ranges.stream().map(HashRange.Builder::build).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 16, 64})
    void eachTraceIsInTheRangeOfItsPartitionAlone(int partitions) {
        List<HashRange> ranges = measure("shop", partitions);
        TracePartitioner partitioner = new TracePartitioner(new TenantId("shop"));
        for (int id = 1; id <= TRACES; id += 97) {
            TraceId trace = new TraceId(0, id);
            assertThat(ranges.stream().filter(range -> range.contains(trace)))
                    .containsExactly(ranges.get(partitioner.partition(0, id, partitions)));
        }
        for (HashRange range : ranges) {
            assertThat(ranges.stream().filter(range::overlaps)).containsExactly(range);
            assertThat(HashRange.ofText(range.toText())).isEqualTo(range);
        }
    }

    @Test
    void partitionsFallIntoEqualPartsAndWiderRangesKeepTheirWidth() {
        List<HashRange> ranges = measure("shop", 64);
        for (int partition = 0; partition < 64; partition++) {
            HashRange part = HashRange.part(HashRange.seedOf("shop"), 4, partition / 4);
            assertThat(ranges.get(partition).nearestPart(4)).isEqualTo(part);
        }
        assertThat(measure("shop", 1).getFirst().nearestPart(4)).isEqualTo(HashRange.ALL);
    }

    @Test
    void theRangesOfAnotherTenantExcludeNothing() {
        assertThat(measure("a", 4)).allMatch(measure("b", 4).getFirst()::overlaps);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "0-1",
                "0000000000000001:00000002-00000001",
                "000000000000000g:00000001-00000002"
            })
    void aDamagedRangeHidesNoTrace(String text) {
        assertThat(HashRange.ofText(text)).isEqualTo(HashRange.ALL);
    }
}
