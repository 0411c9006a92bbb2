package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.parquet.FileSummary.Column;
import io.tempo.core.testing.GoldenTraces;
import io.tempo.core.testing.MemoryBlock;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.util.List;

class FileSummaryTest {

    @ParameterizedTest
    @CsvSource({
        "vParquet5, rs.ss.Spans.Name",
        "vParquet4, rs.list.element.ss.list.element.Spans.list.element.Name"
    })
    void saysWhatIsInEachColumn(String version, String spanName) throws IOException {
        RangeReader file = MemoryBlock.golden(version).data();

        FileSummary summary = FileSummary.read(file, 0);

        assertThat(summary.rowGroups()).hasSize(1);
        assertThat(summary.rowGroups().getFirst().rows()).isEqualTo(GoldenTraces.TRACES);
        long bytes = summary.columns().stream().mapToLong(Column::bytes).sum();
        assertThat(summary.rowGroups().getFirst().bytes())
                .isEqualTo(bytes)
                .isBetween(file.size() / 2, file.size());
        Column names =
                summary.columns().stream()
                        .filter(column -> column.leaf().path().equals(spanName))
                        .findFirst()
                        .orElseThrow();
        assertThat(names.values()).isEqualTo(GoldenTraces.SPANS);
        assertThat(names.encodings()).isEqualTo(List.of("RLE_DICTIONARY"));
        assertThat(names.codecs()).isEqualTo(List.of("SNAPPY"));
        assertThat(names.uncompressedBytes()).isGreaterThan(names.bytes());
    }
}
