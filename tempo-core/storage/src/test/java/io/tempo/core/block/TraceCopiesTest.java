package io.tempo.core.block;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.testing.MemoryBlock;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

class TraceCopiesTest {

    @Test
    void aTraceIsReadOnceAndHasAllItsSpans() throws IOException {
        MemoryBlock stored = MemoryBlock.golden("vParquet4").inBucket();
        BlockReader block =
                BlockReader.open(BlockMetaJson.read(stored.object("meta.json"), "golden"), stored);
        TraceIds all = block.traceIds(0);
        TraceIds first = all.slice(0, 1);

        assertThat(spansIn(TraceCopies.tables(block, first, ReadGate.OPEN)))
                .isEqualTo(spansIn(block.tables(first, ReadGate.OPEN)));
        List<String> expected = spansIn(block.tables(all, ReadGate.OPEN));
        assertThat(expected).hasSizeGreaterThan(all.size());
        assertThat(spansIn(TraceCopies.tables(block, all, ReadGate.OPEN))).isEqualTo(expected);

        int reads = stored.reads();
        assertThat(spansIn(TraceCopies.tables(block, all, ReadGate.OPEN))).isEqualTo(expected);
        assertThat(stored.reads()).isEqualTo(reads);
    }

    private static List<String> spansIn(List<TraceTable> tables) {
        List<String> spans = new ArrayList<>();
        for (TraceTable table : tables) {
            TraceTable.StringColumn names = table.strings(TraceTable.StringField.SPAN_NAME);
            int[] first = table.traceSpanStart();
            for (int trace = 0; trace < table.traceCount(); trace++) {
                for (int span = first[trace]; span < first[trace + 1]; span++) {
                    spans.add(
                            "%s %d %s"
                                    .formatted(
                                            table.traceId(trace),
                                            table.numbers(TraceTable.NumberField.SPAN_ID)[span],
                                            names.strings().text(names.ids()[span])));
                }
            }
        }
        return spans;
    }
}
